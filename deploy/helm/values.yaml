# README.md explains how to install this chart, and how to change the number of peers.

# Number of peers. Three keep working when one fails, five when two fail. Before you choose a lower number, remove the
# peers with the highest numbers from the cluster.
replicas: 3

image:
  repository: namesrv # replace by your own image
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: [] # for example [{name: my-registry}]

# Kubernetes secret with the file peer.secret, which "namesrv cluster secret peer.secret" creates.
peerSecret: namesrv-peer

# Access policy of a new cluster, as text: --set-file accessPolicy=policy.yaml. It counts only when the cluster is
# founded. Later, use "namesrv access apply". Without a policy, everybody who reaches the client port has every role.
accessPolicy: ""
# Kubernetes secret with the file access.keys, which "namesrv access key" creates. Needed if the policy names keys.
accessKeysSecret: ""

# Kubernetes secret with the file admin.token, which all peers then require. Without it, each peer creates a token of its own,
# and commands work only through "kubectl exec".
adminTokenSecret: ""

# Peers always encrypt their own traffic with peerSecret. These values are for the other two ports, see README.md.
tls:
  secret: "" # Kubernetes secret with the files tls.crt, tls.key and ca.crt, as cert-manager writes it
  admin: false # the HTTP port accepts only HTTPS. Brokers and clients then cannot use it as their address server
  clients: "" # the client port uses the certificate: "permissive" also accepts plain text, "enforcing" does not

# Regular backups. They need adminTokenSecret.
backup:
  claim: "" # name of a PersistentVolumeClaim of yours for the files; without it, no backups are made
  schedule: "17 3 * * *" # as for cron
  keep: 14 # number of files

# A second client port for clients outside Kubernetes, with a service of its own. There, routes contain the outside
# addresses of the brokers, see README.md. Without an access policy, everybody who reaches this port has every role,
# so the chart requires an enforced accessPolicy, sourceRanges or skipAccessCheck.
outside:
  enabled: false
  type: LoadBalancer # or NodePort, or ClusterIP behind your own gateway
  port: 9876 # port of the service
  nodePort: 0 # with 0, Kubernetes chooses one
  annotations: {} # of the service, for example to ask for an internal load balancer
  sourceRanges: [] # networks that a load balancer admits, for example [192.0.2.0/24]; [] admits all
  skipAccessCheck: false # set it if you have enforced a policy with "namesrv access apply", or accept an open port

# Read "Expand volumes" in README.md before you change this for a cluster that exists.
storage:
  size: 5Gi
  class: "" # storage class; "" is the default of the Kubernetes cluster

# Raise goMemoryLimit and the limit of the container together. The limit on connections follows, see docs/reference/limits.md.
goMemoryLimit: 800MiB
resources:
  requests: {cpu: 250m, memory: 256Mi}
  limits: {memory: 1Gi}

# More settings, as environment variables. "namesrv server --help" lists them. They replace those of the chart.
# Keep the ports, because the services and probes use them. Example: {NAMESRV_LOG_LEVEL: debug}
env: {}

nodeSelector: {}
tolerations: []
# Peers run on different nodes, so that the cluster survives the loss of a node. Set this to false for a test on one node.
separateNodes: true

# "helm upgrade" refuses to stop a ready pod while another one is down, or for good. The upgrade to this revision of the
# release skips the check. Later upgrades are checked again, also with --reuse-values.
uncheckedRevision: 0
