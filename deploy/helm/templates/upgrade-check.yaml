{{- /*
Refuses an upgrade that would stop a ready pod while another pod is down. Kubernetes updates the pods from the highest
number down, and does not look at lower numbers (https://github.com/kubernetes/kubernetes/issues/96218). Pods that are
down above all ready ones are no danger, because they are replaced first. An upgrade can therefore repair a failed one.

Also refuses to drop a pod that is ready. It is still a member, because a peer that was removed exits.
*/}}
{{- if and .Release.IsUpgrade (ne (int .Values.uncheckedRevision) .Release.Revision) }}
  {{- $anyway := printf "To upgrade anyway, add --set uncheckedRevision=%d" .Release.Revision }}
  {{- $down := "" }}
  {{- range $i := until 9 }}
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
    {{- else if ge $i (int $.Values.replicas) }}
      {{- fail (printf "%s is still a member, and replicas=%v would stop it. Keep the number of replicas, or first run: namesrv cluster remove %s. %s" $name $.Values.replicas $name $anyway) }}
    {{- else if $down }}
      {{- fail (printf "%s is not ready, and this upgrade can stop %s as well, so the cluster may lose its majority. Repair %s first. %s" $down $name $down $anyway) }}
    {{- end }}
  {{- end }}
  {{- $storage := dig "metadata" "annotations" "namesrv/storage" "" (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) }}
  {{- if and $storage (ne $storage (include "namesrv.storage" .)) }}
    {{- fail (printf "Kubernetes cannot change the volumes of a StatefulSet, which has %s. Keep these values, or see \"Expand volumes\" in the README of the chart" $storage) }}
  {{- end }}
{{- end }}
