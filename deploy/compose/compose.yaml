# One peer of a highly available cluster. Use this file unchanged on every host, next to a .env file such as:
#
#   PEER_HOST=10.0.0.1
#   PEERS=10.0.0.1:9875,10.0.0.2:9875,10.0.0.3:9875
#
# docs/compose-cluster.md explains how to deploy and operate the cluster.

name: namesrv-peer # keeps the volumes' names independent of this directory

services:
  namesrv:
    image: ${PEER_IMAGE:-localhost/namesrv:1.11.0}
    network_mode: host # published ports can hide the clients' addresses from access rules and views
    # Host networking would give the container the machine's name, which others may be unable to resolve. With a name in
    # the form of a container ID, the peer advertises PEER_HOST instead, with the ports that it actually listens on.
    hostname: "c0ffee000000"
    env_file: .env # for any other NAMESRV_ variable
    environment:
      NAMESRV_PEER_ADVERTISE: ${PEER_HOST:?set it in .env to the IP address or DNS name of this host}:9875
      NAMESRV_JOIN: ${PEERS:?set it in .env to all peers, as in 10.0.0.1:9875,10.0.0.2:9875,10.0.0.3:9875}
      NAMESRV_NODE_ID: ${NAMESRV_NODE_ID:-${PEER_HOST:-}}
      NAMESRV_BOOTSTRAP_EXPECT: ${NAMESRV_BOOTSTRAP_EXPECT:-3}
      NAMESRV_ON_REMOVED: ${NAMESRV_ON_REMOVED:-wait} # a peer that exits would restart in a loop
      NAMESRV_ADMIN_LISTEN: ${NAMESRV_ADMIN_LISTEN:-0.0.0.0:9874}
      NAMESRV_ADMIN_TOKEN_FILE: /data/admin-token
      NAMESRV_PEER_SECRET_FILE: /secrets/peer.secret
      NAMESRV_ACCESS_KEYS_FILE: /secrets/access.keys
      NAMESRV_BACKUP_DIR: ${NAMESRV_BACKUP_DIR-/backups} # an empty value in .env disables backups
      GOMEMLIMIT: ${PEER_GOMEMLIMIT:-800MiB} # the rest of mem_limit is for the kernel's socket buffers
    volumes:
      - data:/data
      - secrets:/secrets
      - backups:/backups
      - ./config:/etc/rocketmq:z # optional certificates and properties files; tls.properties is loaded automatically
    restart: unless-stopped
    stop_grace_period: 45s # longer than the slowest graceful shutdown
    healthcheck:
      test: ["CMD", "/namesrv", "healthcheck", "--timeout", "2s"]
      interval: 5s
      timeout: 3s
      retries: 3
      start_period: 30s
    mem_limit: ${PEER_MEMORY:-1g}
    cpus: ${PEER_CPUS:-1.0}
    pids_limit: 512
    ulimits:
      nofile: ${PEER_NOFILE:-65536} # each connection needs a file descriptor
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging:
      driver: json-file
      options:
        max-size: 10m
        max-file: "5"

volumes:
  data:
  secrets:
  # External, so that "docker compose down -v" keeps it. The scripts in this directory create it. Without them, run:
  #   docker volume create namesrv-peer_backups
  backups:
    external: true
    name: ${COMPOSE_PROJECT_NAME}_backups
