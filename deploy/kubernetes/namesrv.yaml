# A cluster of three name servers. docs/kubernetes.md explains how to install it, close it, and add or remove peers.
# It needs the secret namesrv-peer. Everybody who reaches the client port can change routes and settings, unless you
# apply an access policy.
#
# Before you apply a change, check that no peer is down. Kubernetes would stop a second one:
#
#   kubectl exec -n rocketmq namesrv-0 -- namesrv cluster health && kubectl apply -n rocketmq -f namesrv.yaml
apiVersion: v1
kind: Service
metadata:
  name: namesrv-peers
  labels: {app.kubernetes.io/name: namesrv}
spec:
  # A headless service gives each pod a stable host name, which the cluster stores. Pods need their names before they
  # are ready, because they become ready only after they have found each other.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: namesrv}
  ports:
    - {name: peers, port: 9875, targetPort: peers}
    - {name: clients, port: 9876, targetPort: clients}
---
apiVersion: v1
kind: Service
metadata:
  name: namesrv-admin
  labels: {app.kubernetes.io/name: namesrv}
spec:
  # Leads to any ready peer. It is the address server for brokers and clients, and serves commands.
  selector: {app.kubernetes.io/name: namesrv}
  ports:
    - {name: admin, port: 9874, targetPort: admin}
---
# Each peer has a service, which gives it an IP address that outlives its pod. Go clients know only IP addresses, and ask for new
# ones every two minutes. The last two are for the day when you add peers.
apiVersion: v1
kind: Service
metadata: {name: namesrv-0, labels: {app.kubernetes.io/name: namesrv}}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: namesrv-0}
  ports: [{name: clients, port: 9876, targetPort: clients}]
---
apiVersion: v1
kind: Service
metadata: {name: namesrv-1, labels: {app.kubernetes.io/name: namesrv}}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: namesrv-1}
  ports: [{name: clients, port: 9876, targetPort: clients}]
---
apiVersion: v1
kind: Service
metadata: {name: namesrv-2, labels: {app.kubernetes.io/name: namesrv}}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: namesrv-2}
  ports: [{name: clients, port: 9876, targetPort: clients}]
---
apiVersion: v1
kind: Service
metadata: {name: namesrv-3, labels: {app.kubernetes.io/name: namesrv}}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: namesrv-3}
  ports: [{name: clients, port: 9876, targetPort: clients}]
---
apiVersion: v1
kind: Service
metadata: {name: namesrv-4, labels: {app.kubernetes.io/name: namesrv}}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: namesrv-4}
  ports: [{name: clients, port: 9876, targetPort: clients}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: namesrv-founders
  labels: {app.kubernetes.io/name: namesrv}
# The first pods form a cluster with these settings. They are not part of the pods, so that a change restarts none of them.
data:
  NAMESRV_BOOTSTRAP_EXPECT: "3"
  NAMESRV_JOIN: namesrv-0.namesrv-peers:9875,namesrv-1.namesrv-peers:9875,namesrv-2.namesrv-peers:9875
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: namesrv
  labels: {app.kubernetes.io/name: namesrv}
spec:
  serviceName: namesrv-peers
  replicas: 3
  # Starts all pods at once, because the cluster forms only when all peers run. Updates still restart one pod after
  # another, but they also stop a pod while one with a lower number is down. Run "namesrv cluster health" before an update.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  # Only a margin, which some versions ignore with Parallel (kubernetes/kubernetes#119234). Without it, the next pod's
  # preStop hook still keeps that peer serving for 5 s after the previous one has caught up and become ready.
  minReadySeconds: 5
  selector:
    matchLabels: {app.kubernetes.io/name: namesrv}
  template:
    metadata:
      labels: {app.kubernetes.io/name: namesrv}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9874"
    spec:
      terminationGracePeriodSeconds: 50 # covers preStop and the slowest stop of a peer, see docs/upgrade.md
      automountServiceAccountToken: false
      enableServiceLinks: false # otherwise, Kubernetes sets variables such as NAMESRV_ADMIN_PORT for its services
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          # Peers run on different nodes, so that the cluster survives the loss of a node.
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels: {app.kubernetes.io/name: namesrv}
              topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: namesrv}
      containers:
        - name: namesrv
          image: namesrv:latest # replace by your own image, with a version
          imagePullPolicy: IfNotPresent
          args: ["server"]
          envFrom:
            - configMapRef: {name: namesrv-founders}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: NAMESRV_NODE_ID
              value: $(POD_NAME)
            - name: NAMESRV_LISTEN
              value: 0.0.0.0:9876
            - name: NAMESRV_ADVERTISE
              value: $(POD_NAME).$(POD_NAMESPACE).svc:9876
            - name: NAMESRV_PEER_LISTEN
              value: 0.0.0.0:9875
            - name: NAMESRV_PEER_ADVERTISE
              value: $(POD_NAME).namesrv-peers:9875
            - name: NAMESRV_ADMIN_LISTEN
              value: 0.0.0.0:9874
            - name: NAMESRV_ADMIN_TOKEN_FILE # each peer creates it; to use your own token, mount a secret
              value: /data/admin-token
            - name: NAMESRV_PEER_SECRET_FILE
              value: /etc/namesrv/peer.secret
            # - name: NAMESRV_ACCESS_POLICY_FILE # counts only for a new cluster; later, use "namesrv access apply"
            #   value: /etc/namesrv/policy.yaml
            # - name: NAMESRV_ACCESS_KEYS_FILE
            #   value: /etc/namesrv/access.keys
            - name: NAMESRV_LOG_JSON
              value: "true"
            - name: GOMEMLIMIT # leaves room for the buffers in the kernel
              value: 800MiB
          ports:
            - {name: clients, containerPort: 9876}
            - {name: peers, containerPort: 9875}
            - {name: admin, containerPort: 9874}
          # A peer becomes ready when it has caught up with a leader. It stays ready while no peer has one, so that
          # namesrv-admin keeps its endpoints. A pod that is not ready delays updates.
          readinessProbe:
            httpGet: {path: "/readyz?alone=ok", port: admin}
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
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: peer-secret, mountPath: /etc/namesrv, readOnly: true}
      volumes:
        - name: peer-secret # see docs/kubernetes.md; peers notice changes without a restart
          secret: {secretName: namesrv-peer, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 5Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: namesrv
  labels: {app.kubernetes.io/name: namesrv}
spec:
  # If you drain nodes, only one peer stops at a time. The next one stops when that peer is ready on another node.
  # A peer that is alone can be ready, too, so run "namesrv cluster health" first.
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: namesrv}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: namesrv
  labels: {app.kubernetes.io/name: namesrv}
spec:
  # Only peers can connect to the peer port. Peers also refuse connections without the secret, so this is a second
  # protection.
  podSelector:
    matchLabels: {app.kubernetes.io/name: namesrv}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: namesrv}
      ports:
        - {protocol: TCP, port: peers}
    - ports:
        - {protocol: TCP, port: clients}
        - {protocol: TCP, port: admin}
