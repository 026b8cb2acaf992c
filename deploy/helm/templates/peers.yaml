{{- /* After "helm upgrade --reuse-values" from an older chart, the defaults of newer values are missing. */}}
{{- $tls := .Values.tls | default dict }}
{{- if and (or $tls.admin $tls.clients) (not $tls.secret) }}{{ fail "tls.admin and tls.clients need tls.secret" }}{{ end }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty $tls.admin) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "namesrv.labels" . }}
  annotations: {namesrv/storage: {{ include "namesrv.storage" . | quote }}} # for upgrade-check.yaml
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.replicas }}
  # Starts all pods at once, because the cluster forms only when all peers run. Updates still restart one pod after
  # another, but they also stop a pod while one with a lower number is down. Run "namesrv cluster health" before an update.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  # Only a margin, which some versions ignore with Parallel (kubernetes/kubernetes#119234). Without it, the next pod's
  # preStop hook still keeps that peer serving for 5 s after the previous one has caught up and become ready.
  minReadySeconds: 5
  selector:
    matchLabels: {{ include "namesrv.selector" . }}
  template:
    metadata:
      labels: {{ include "namesrv.selector" . }}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9874"{{ if $tls.admin }}, prometheus.io/scheme: https{{ end }}}
    spec:
      terminationGracePeriodSeconds: 50 # covers preStop and the slowest stop of a peer, see docs/upgrade.md
      {{- include "namesrv.pod" . | nindent 6 }}
      {{- if .Values.separateNodes }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels: {{ include "namesrv.selector" . }}
              topologyKey: kubernetes.io/hostname
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ include "namesrv.selector" . }}
      containers:
        - name: namesrv
          {{- include "namesrv.container" . | nindent 10 }}
          {{- if $tls.clients }}
          args: [server, -D, tls.server.mode={{ $tls.clients }}, -D, tls.test.mode.enable=false,
            -D, tls.server.certPath=/etc/namesrv-tls/tls.crt, -D, tls.server.keyPath=/etc/namesrv-tls/tls.key]
          {{- else }}
          args: [server]
          {{- end }}
          envFrom:
            - configMapRef: {name: {{ .Release.Name }}-founders}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            {{- range $name, $value := include "namesrv.settings" . | fromYaml }}
            {{- if not (hasKey ($.Values.env | default dict) $name) }}
            - {name: {{ $name }}, value: {{ $value | quote }}}
            {{- end }}
            {{- end }}
            {{- range $name, $value := .Values.env }}
            - {name: {{ $name }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}}
            {{- end }}
          ports:
            - {name: clients, containerPort: 9876}
            - {name: peers, containerPort: 9875}
            - {name: admin, containerPort: 9874}
            {{- if (.Values.outside).enabled }}
            - {name: outside, containerPort: 19876}
            {{- end }}
          # A peer becomes ready when it has caught up with a leader. It stays ready while no peer has one, so that the
          # services keep their endpoints. A pod that is not ready delays updates.
          readinessProbe:
            httpGet: {path: "/readyz?alone=ok", port: admin, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
          # The process responds. A peer without a leader is live, too, because a restart would not help.
          livenessProbe:
            httpGet: {path: /livez, port: admin, scheme: {{ $scheme }}}
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Proxies and DNS get some time to remove this pod. After that, Kubernetes sends SIGTERM: the peer closes its
          # client port, transfers leadership and answers the requests that have arrived.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: peer-secret, mountPath: /etc/namesrv, readOnly: true}
            {{- if .Values.accessPolicy }}
            - {name: access-policy, mountPath: /etc/namesrv-policy, readOnly: true}
            {{- end }}
            {{- if .Values.accessKeysSecret }}
            - {name: access-keys, mountPath: /etc/namesrv-keys, readOnly: true}
            {{- end }}
            {{- if .Values.adminTokenSecret }}
            - {name: admin-token, mountPath: /etc/namesrv-token, readOnly: true}
            {{- end }}
            {{- if $tls.secret }}
            - {name: tls, mountPath: /etc/namesrv-tls, readOnly: true}
            {{- end }}
      volumes:
        - name: peer-secret # peers notice changes without a restart
          secret: {secretName: {{ .Values.peerSecret }}, defaultMode: 0440}
        {{- if .Values.accessPolicy }}
        - name: access-policy
          configMap: {name: {{ .Release.Name }}-access}
        {{- end }}
        {{- with .Values.accessKeysSecret }}
        - name: access-keys # peers notice changes without a restart
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.adminTokenSecret }}
        - name: admin-token
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with $tls.secret }}
        - name: tls
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
