{{- /*
Refuses an upgrade that would stop a ready pod while another pod is down. Kubernetes updates the pods from the highest
number down, and does not look at lower numbers (https://github.com/kubernetes/kubernetes/issues/96218). Pods that are
down above all ready ones are no danger, because they are replaced first. An upgrade can therefore repair a failed one.
*/}}
{{- if and .Release.IsUpgrade (ne (int .Values.uncheckedRevision) .Release.Revision) }}
  {{- $down := "" }}
  {{- range $i := until (int .Values.replicas) }}
    {{- $name := printf "%s-%d" $.Release.Name $i }}
    {{- $pod := lookup "v1" "Pod" $.Release.Namespace $name }}
    {{- $ready := false }}
    {{- range dig "status" "conditions" list $pod }}
      {{- if and (eq .type "Ready") (eq .status "True") }}
        {{- $ready = not (dig "metadata" "deletionTimestamp" "" $pod) }}
      {{- end }}
    {{- end }}
    {{- if not $ready }}
      {{- $down = $name }}
    {{- else if $down }}
      {{- fail (printf "%s is not ready, and this upgrade can stop %s as well, so the cluster may lose its majority. Repair %s first. To upgrade anyway, add --set uncheckedRevision=%d" $down $name $down $.Release.Revision) }}
    {{- end }}
  {{- end }}
{{- end }}
