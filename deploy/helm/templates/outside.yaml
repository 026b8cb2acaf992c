{{- /* After "helm upgrade --reuse-values" from an older chart, the defaults of values.yaml are missing. */}}
{{- if (.Values.outside).enabled }}
{{- $type := .Values.outside.type | default "LoadBalancer" }}
{{- if not (or .Values.outside.sourceRanges .Values.outside.skipAccessCheck) }}
  {{- include "namesrv.requirePolicy" . }}
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-outside
  labels: {{ include "namesrv.labels" . }}
  {{- with .Values.outside.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  # Leads to any ready peer. One address is enough, because outside clients only read routes.
  type: {{ $type }}
  selector: {{ include "namesrv.selector" . }}
  {{- with .Values.outside.sourceRanges }}
  {{- if ne $type "LoadBalancer" }}{{ fail "outside.sourceRanges needs outside.type=LoadBalancer" }}{{ end }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  ports:
    - name: outside
      port: {{ .Values.outside.port | default 9876 }}
      targetPort: outside
      {{- with .Values.outside.nodePort }}
      {{- if eq $type "ClusterIP" }}{{ fail "outside.nodePort needs outside.type=NodePort or LoadBalancer" }}{{ end }}
      nodePort: {{ . }}
      {{- end }}
{{- end }}
