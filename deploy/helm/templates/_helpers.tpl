{{/* Labels that select the pods of this release. */}}
{{- define "namesrv.selector" -}}
{app.kubernetes.io/name: namesrv, app.kubernetes.io/instance: {{ .Release.Name | quote }}}
{{- end }}

{{/* Labels of all objects. */}}
{{- define "namesrv.labels" -}}
{app.kubernetes.io/name: namesrv, app.kubernetes.io/instance: {{ .Release.Name | quote }}, app.kubernetes.io/managed-by: {{ .Release.Service }}, helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}}
{{- end }}

{{/* Addresses of all peers. The argument is a list of the root object, what follows the name of a pod, and the separator. */}}
{{- define "namesrv.addresses" -}}
{{- $root := index . 0 }}{{- $rest := index . 1 }}{{- $addresses := list }}
{{- range $i := until (int $root.Values.replicas) }}
{{- $addresses = append $addresses (printf "%s-%d%s" $root.Release.Name $i $rest) }}
{{- end }}
{{- join (index . 2) $addresses }}
{{- end }}

{{/* The values that Kubernetes cannot change later. */}}
{{- define "namesrv.storage" -}}
storage.size={{ .Values.storage.size }} and storage.class={{ .Values.storage.class }}
{{- end }}

{{/* What the pods of peers and backups have in common. */}}
{{- define "namesrv.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false # otherwise, Kubernetes sets variables such as NAMESRV_ADMIN_PORT for its services
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* What their containers have in common. */}}
{{- define "namesrv.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{ toJson .Values.resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The settings of a peer, as a YAML map. The value "env" replaces single ones. */}}
{{- define "namesrv.settings" -}}
NAMESRV_NODE_ID: $(POD_NAME)
NAMESRV_LISTEN: "0.0.0.0:9876{{ if (.Values.outside).enabled }},outside=0.0.0.0:19876{{ end }}"
NAMESRV_ADVERTISE: $(POD_NAME).$(POD_NAMESPACE).svc:9876
NAMESRV_PEER_LISTEN: 0.0.0.0:9875
NAMESRV_PEER_ADVERTISE: $(POD_NAME).{{ .Release.Name }}-peers:9875
NAMESRV_PEER_SECRET_FILE: /etc/namesrv/peer.secret
NAMESRV_ADMIN_LISTEN: 0.0.0.0:9874
NAMESRV_ADMIN_TOKEN_FILE: {{ if .Values.adminTokenSecret }}/etc/namesrv-token/admin.token{{ else }}/data/admin-token{{ end }}
NAMESRV_LOG_JSON: "true"
GOMEMLIMIT: {{ quote .Values.goMemoryLimit }}
{{- if .Values.accessPolicy }}
NAMESRV_ACCESS_POLICY_FILE: /etc/namesrv-policy/policy.yaml
{{- end }}
{{- if .Values.accessKeysSecret }}
NAMESRV_ACCESS_KEYS_FILE: /etc/namesrv-keys/access.keys
{{- end }}
{{- if (.Values.tls).admin }}
NAMESRV_ADMIN_CERT: /etc/namesrv-tls/tls.crt
NAMESRV_ADMIN_KEY: /etc/namesrv-tls/tls.key
NAMESRV_ADMIN: https://$(POD_NAME).{{ .Release.Name }}-peers:9874 # this and the next one are for "kubectl exec"
NAMESRV_ADMIN_CA: /etc/namesrv-tls/ca.crt
{{- end }}
{{- end }}

{{/*
Not empty if the cluster exists. Unlike the StatefulSet, this ConfigMap is not recreated when volumes are expanded.
*/}}
{{- define "namesrv.isInstalled" -}}
{{- if lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-founders" .Release.Name) }}true{{ end }}
{{- end }}

{{/*
The policy that the cluster was bootstrapped with. A later accessPolicy has no effect, so the ConfigMap remembers the first.
*/}}
{{- define "namesrv.bootstrapPolicy" -}}
{{- if include "namesrv.isInstalled" . }}
  {{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-access" .Release.Name) }}
  {{- dig "data" "bootstrap.yaml" (dig "data" "policy.yaml" "" $installed) $installed }}
{{- else }}
  {{- .Values.accessPolicy | default "" }}
{{- end }}
{{- end }}

{{/*
Fails unless the chart has given the cluster an enforced access policy.
*/}}
{{- define "namesrv.requirePolicy" -}}
{{- $policy := include "namesrv.bootstrapPolicy" . }}
{{- $remedy := "Set accessPolicy to a policy in enforce mode" }}
{{- if include "namesrv.isInstalled" . }}
  {{- $remedy = "Enforce a policy with \"namesrv access apply\" (accessPolicy has no effect on an existing cluster)" }}
{{- end }}
{{- $rules := fromYaml $policy }}
{{- $isEnforced := and (get $rules "allow") (ne (get $rules "mode" | toString | lower) "report") }}
{{- if not $isEnforced }}
  {{- $risk := "outside.enabled may let anyone who reaches the service change routes and settings" }}
  {{- $skip := "If you have applied a policy yourself, or accept the risk, add --set outside.skipAccessCheck=true" }}
  {{- fail (printf "%s. %s, or set outside.sourceRanges. %s" $risk $remedy $skip) }}
{{- end }}
{{- end }}
