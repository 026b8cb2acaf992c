{{- with .Values.accessPolicy }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-access
  labels: {{ include "namesrv.labels" $ }}
data:
  policy.yaml: {{ toJson . }}
  bootstrap.yaml: {{ include "namesrv.bootstrapPolicy" $ | toJson }}
{{- end }}
