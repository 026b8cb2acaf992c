apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-founders
  labels: {{ include "namesrv.labels" . }}
# The first pods form a cluster with these settings. Pods that are added later wait for "namesrv cluster join". The settings are
# not part of the pods, so that a change of their number restarts none of them.
data:
  NAMESRV_BOOTSTRAP_EXPECT: "{{ .Values.replicas }}"
  NAMESRV_JOIN: "{{ include "namesrv.addresses" (list . (printf ".%s-peers:9875" .Release.Name) ",") }}"
