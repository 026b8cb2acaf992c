apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{ include "namesrv.labels" . }}
spec:
  # A headless service gives each pod a stable host name, which the cluster stores. Pods need their names before they
  # are ready, because they become ready only after they have found each other.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "namesrv.selector" . }}
  ports:
    - {name: peers, port: 9875, targetPort: peers}
    - {name: clients, port: 9876, targetPort: clients}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-admin
  labels: {{ include "namesrv.labels" . }}
spec:
  # Leads to any ready peer. It is the address server for brokers and clients, and serves commands.
  selector: {{ include "namesrv.selector" . }}
  ports:
    - {name: admin, port: 9874, targetPort: admin}
{{- range $i := until (int .Values.replicas) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $i }}
  labels: {{ include "namesrv.labels" $ }}
spec:
  # Gives one peer an IP address that outlives its pod. Go clients know only IP addresses, and ask for new ones every two minutes.
  publishNotReadyAddresses: true # a peer that is alone answers, too
  selector: {statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ $i }}}
  ports:
    - {name: clients, port: 9876, targetPort: clients}
    {{- if ($.Values.outside).enabled }}
    - {name: outside, port: 19876, targetPort: outside} # the address server lists it at /rocketmq/outside
    {{- end }}
{{- end }}
