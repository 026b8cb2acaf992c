apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "namesrv.labels" . }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.replicas }}
  # Starts all pods at once, because the cluster forms only when all peers run. Updates still restart one pod after
  # another, but they also stop a pod while one with a lower number is down. Run "namesrv cluster health" before an update.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: 5
  selector:
    matchLabels: {{ include "namesrv.selector" . }}
  template:
    metadata:
      labels: {{ include "namesrv.selector" . }}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9874"}
    spec:
      terminationGracePeriodSeconds: 50 # covers preStop and the slowest stop of a peer, see docs/upgrade.md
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
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: ["server"]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: NAMESRV_NODE_ID, value: $(POD_NAME)}
            - {name: NAMESRV_LISTEN, value: "0.0.0.0:9876{{ if (.Values.outside).enabled }},outside=0.0.0.0:19876{{ end }}"}
            - {name: NAMESRV_ADVERTISE, value: "$(POD_NAME).{{ .Release.Name }}-peers:9876"}
            - {name: NAMESRV_PEER_LISTEN, value: "0.0.0.0:9875"}
            - {name: NAMESRV_PEER_ADVERTISE, value: "$(POD_NAME).{{ .Release.Name }}-peers:9875"}
            - {name: NAMESRV_ADMIN_LISTEN, value: "0.0.0.0:9874"}
            - {name: NAMESRV_ADMIN_TOKEN_FILE, value: /data/admin-token} # each peer creates its own
            # The first pods form a cluster with this number and NAMESRV_JOIN. Pods that are added later wait for the
            # command "namesrv cluster join".
            - {name: NAMESRV_BOOTSTRAP_EXPECT, value: "{{ .Values.replicas }}"}
            - {name: NAMESRV_PEER_SECRET_FILE, value: /etc/namesrv/peer.secret}
            - {name: NAMESRV_JOIN, value: "{{ include "namesrv.addresses" (list . 9875 ",") }}"}
            - {name: NAMESRV_LOG_JSON, value: "true"}
            - {name: GOMEMLIMIT, value: {{ .Values.goMemoryLimit }}}
            {{- if .Values.accessPolicy }}
            - {name: NAMESRV_ACCESS_POLICY_FILE, value: /etc/namesrv-policy/policy.yaml}
            {{- end }}
            {{- if .Values.accessKeysSecret }}
            - {name: NAMESRV_ACCESS_KEYS_FILE, value: /etc/namesrv-keys/access.keys}
            {{- end }}
            {{- range $name, $value := .Values.env }}
            - {name: {{ $name }}, value: {{ $value | quote }}}
            {{- end }}
          ports:
            - {name: clients, containerPort: 9876}
            - {name: peers, containerPort: 9875}
            - {name: admin, containerPort: 9874}
            {{- if (.Values.outside).enabled }}
            - {name: outside, containerPort: 19876}
            {{- end }}
          # A peer is ready if it knows a leader and has caught up with it. A pod that is not ready gets no requests
          # through the admin service, and delays updates.
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
          # The process responds. A peer without a leader is live, too, because a restart would not help.
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Proxies and DNS get some time to remove this pod. After that, Kubernetes sends SIGTERM: the peer closes its
          # client port, transfers leadership and answers the requests that have arrived.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: peer-secret, mountPath: /etc/namesrv, readOnly: true}
            {{- if .Values.accessPolicy }}
            - {name: access-policy, mountPath: /etc/namesrv-policy, readOnly: true}
            {{- end }}
            {{- if .Values.accessKeysSecret }}
            - {name: access-keys, mountPath: /etc/namesrv-keys, readOnly: true}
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
