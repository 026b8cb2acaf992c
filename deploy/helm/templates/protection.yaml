apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "namesrv.labels" . }}
spec:
  # If you drain nodes, only one peer stops at a time. The next one stops when that peer is ready on another node.
  # A peer that is alone can be ready, too, so run "namesrv cluster health" first.
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "namesrv.selector" . }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "namesrv.labels" . }}
spec:
  # Only peers can connect to the peer port. Peers also refuse connections without the secret, so this is a second
  # protection.
  podSelector:
    matchLabels: {{ include "namesrv.selector" . }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{ include "namesrv.selector" . }}
      ports:
        - {protocol: TCP, port: peers}
    - ports:
        - {protocol: TCP, port: clients}
        - {protocol: TCP, port: admin}
        {{- if (.Values.outside).enabled }}
        - {protocol: TCP, port: outside}
        {{- end }}
