# The quick start: three name servers on one host. docs/compose.md explains the profiles and variables. For production,
# run one peer per host with the file in deploy/compose: see docs/compose-cluster.md.
#
#   docker compose build
#   docker compose up -d
#   docker compose exec ns1 namesrv cluster members
#
# Clients and brokers on this host use 127.0.0.1:9876;127.0.0.1:9877;127.0.0.1:9878. These ports lead to the listener
# "outside", where clients get the published address of the broker. Containers use ns1:9876;ns2:9876;ns3:9876.
# Other hosts cannot connect unless you set PUBLISH_IP: see "networks" at the end of this file.

x-environment: &environment
  NAMESRV_LISTEN: 0.0.0.0:9876,outside=0.0.0.0:19876
  NAMESRV_PEER_LISTEN: 0.0.0.0:9875
  # The HTTP port (health checks, metrics, commands and the web UI) is reachable only from these containers and this host.
  # Commands need a token. Each peer creates one in its volume, where commands that run in its container find it.
  NAMESRV_ADMIN_LISTEN: 0.0.0.0:9874
  NAMESRV_ADMIN_TOKEN_FILE: /data/admin-token
  # The service "secret" creates this file before the peers start.
  NAMESRV_PEER_SECRET_FILE: /secret/peer
  # All peers need the same list. They form the cluster with it, and find each other if their addresses change.
  NAMESRV_JOIN: ns1:9875,ns2:9875,ns3:9875
  NAMESRV_ON_REMOVED: wait # for "namesrv cluster join"; a peer that exits would restart in a loop
  NAMESRV_LOG_LEVEL: ${NAMESRV_LOG_LEVEL:-info}
  NAMESRV_LOG_JSON: ${NAMESRV_LOG_JSON:-false}
  GOMEMLIMIT: ${NAMESRV_GOMEMLIMIT:-800MiB} # the rest of mem_limit is for the buffers in the kernel

# No two services may build the same tag: Compose builds in parallel, and concurrent exports fail with "image already
# exists". ns1 therefore builds the image for all peers.
x-build: &build
  context: .
  args:
    GO_IMAGE: ${GO_IMAGE:-docker.io/library/golang:1.27}
    GOPROXY: ${GOPROXY:-}
    GOSUMDB: ${GOSUMDB:-}
    GOFLAGS: ${GOFLAGS:-}
    VERSION: ${VERSION:-}

x-peer: &peer
  image: ${NAMESRV_IMAGE:-namesrv:local}
  depends_on:
    secret: {condition: service_completed_successfully}
  restart: unless-stopped
  stop_grace_period: 45s # longer than the slowest stop of a peer, see docs/upgrade.md
  healthcheck:
    test: ["CMD", "/namesrv", "healthcheck", "--timeout", "2s"]
    interval: 5s
    timeout: 3s
    retries: 3
    start_period: 30s
  mem_limit: ${NAMESRV_MEMORY:-1g}
  cpus: ${NAMESRV_CPUS:-1.0}
  pids_limit: 512
  ulimits:
    nofile: ${NAMESRV_NOFILE:-65536} # each connection needs an open file
  read_only: true # except for the volume
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging:
    driver: json-file
    options:
      max-size: 10m
      max-file: "5"

services:
  # Creates the secret of the cluster at the first start, and exits. It writes to /data, because only that folder of the
  # image belongs to the user of the container.
  secret:
    # The same build under a second tag, because Compose v1 needs this service's image before it builds ns1.
    image: ${NAMESRV_IMAGE:-namesrv:local-secret}
    build: *build
    command: ["cluster", "secret", "/data/peer", "--if-missing"]
    healthcheck: {disable: true}
    network_mode: none
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    volumes: ["secret:/data"]

  ns1:
    <<: *peer
    build: *build
    hostname: ns1
    environment:
      <<: *environment
      NAMESRV_BOOTSTRAP_EXPECT: "3"
      NAMESRV_NODE_ID: ns1
      NAMESRV_ADVERTISE: ns1:9876
      NAMESRV_PEER_ADVERTISE: ns1:9875
    ports: ["${NS1_PORT:-9876}:${NS_TARGET_PORT:-19876}", "${NS1_HTTP_PORT:-127.0.0.1:9874}:9874"]
    volumes: ["ns1:/data", "secret:/secret:ro"]
  ns2:
    <<: *peer
    hostname: ns2
    environment:
      <<: *environment
      NAMESRV_BOOTSTRAP_EXPECT: "3"
      NAMESRV_NODE_ID: ns2
      NAMESRV_ADVERTISE: ns2:9876
      NAMESRV_PEER_ADVERTISE: ns2:9875
    ports: ["${NS2_PORT:-9877}:${NS_TARGET_PORT:-19876}", "${NS2_HTTP_PORT:-127.0.0.1:9884}:9874"]
    volumes: ["ns2:/data", "secret:/secret:ro"]
  ns3:
    <<: *peer
    hostname: ns3
    environment:
      <<: *environment
      NAMESRV_BOOTSTRAP_EXPECT: "3"
      NAMESRV_NODE_ID: ns3
      NAMESRV_ADVERTISE: ns3:9876
      NAMESRV_PEER_ADVERTISE: ns3:9875
    ports: ["${NS3_PORT:-9878}:${NS_TARGET_PORT:-19876}", "${NS3_HTTP_PORT:-127.0.0.1:9894}:9874"]
    volumes: ["ns3:/data", "secret:/secret:ro"]

  # With NAMESRV_BOOTSTRAP_EXPECT=0, a peer forms no cluster. It waits until you run "namesrv cluster join" on a member.
  # For a fifth peer, copy this service, replace every ns4 with ns5 and NS4_PORT:-9879 with NS5_PORT:-9880, and add ns5
  # to the volumes at the end of this file.
  ns4:
    <<: *peer
    profiles: ["four"]
    hostname: ns4
    environment:
      <<: *environment
      NAMESRV_BOOTSTRAP_EXPECT: "0"
      NAMESRV_NODE_ID: ns4
      NAMESRV_ADVERTISE: ns4:9876
      NAMESRV_PEER_ADVERTISE: ns4:9875
    ports: ["${NS4_PORT:-9879}:${NS_TARGET_PORT:-19876}"]
    volumes: ["ns4:/data", "secret:/secret:ro"]

  # The broker declares its published address in ROCKETMQ_ZONE, by default 127.0.0.1:10911. For clients on other hosts,
  # set PUBLISH_IP and BROKER_ADDRESS=HOST:PORT. The messages are deleted together with the container.
  broker:
    profiles: ["broker"]
    image: ${ROCKETMQ_IMAGE:-docker.io/apache/rocketmq:5.5.1}
    hostname: broker
    # BROKER_PORT can be PORT or HOST:PORT. If broker.conf sets brokerIP1, clients get that address instead.
    command:
      - sh
      - -c
      - |
        address=$${BROKER_ADDRESS:-$${BROKER_PORT#0.0.0.0:}}
        case $$address in *:*) ;; *) address=127.0.0.1:$$address ;; esac
        if [ -n "$$BROKER_ADDRESS" ] || ! grep -q '^ *brokerIP1' /etc/rocketmq/broker.conf; then
          export ROCKETMQ_ZONE="$$ROCKETMQ_ZONE;outside=$$address"
        fi
        # mqbroker does not forward SIGTERM to the JVM, so stop that with mqshutdown, and wait until it has exited.
        trap 'sh mqshutdown broker && wait' TERM
        sh mqbroker -c /etc/rocketmq/broker.conf &
        wait $$!
    environment:
      BROKER_ADDRESS: ${BROKER_ADDRESS:-}
      BROKER_PORT: ${BROKER_PORT:-10911}
      NAMESRV_ADDR: ${BROKER_NAMESRV_ADDR:-ns1:9876;ns2:9876;ns3:9876}
      JAVA_OPT_EXT: -Xms512m -Xmx512m -Xmn256m
    # No depends_on: the broker retries until a peer responds, and must start and keep running without any one of them.
    restart: unless-stopped
    stop_grace_period: 60s
    mem_limit: 2g
    volumes: ["./deploy/compose/broker.conf:/etc/rocketmq/broker.conf:ro"]
    ports: ["${BROKER_PORT:-10911}:10911"]

  prometheus:
    profiles: ["monitoring"]
    image: ${PROMETHEUS_IMAGE:-docker.io/prom/prometheus:v3.17.1}
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus", "--storage.tsdb.retention.time=15d"]
    restart: unless-stopped
    mem_limit: 1g
    volumes: ["./deploy/prometheus:/etc/prometheus:ro", "prometheus:/prometheus"]
    ports: ["${PROMETHEUS_PORT:-127.0.0.1:9090}:9090"]

networks:
  default:
    driver_opts:
      # The address for published ports that name none. Neither the peers nor the broker authenticate clients by default.
      # Run "docker compose down" before you change it: some versions of Compose do not update an existing network.
      com.docker.network.bridge.host_binding_ipv4: ${PUBLISH_IP:-127.0.0.1}

volumes:
  secret:
  ns1:
  ns2:
  ns3:
  ns4:
  prometheus:
