# shellcheck shell=bash disable=SC2034,SC2154 # variables are shared with the script that sources this file
# Functions that start a container engine for a test, and build replacements for public images. Source this file after
# scripts/lib.sh. The script must set $dir to a temporary folder, and call stop_engine when it exits.

compose=(docker-compose)
engine_options=()

# programs installs Docker and Compose. The array compose contains the command that runs Compose.
programs() {
  have docker && { have docker-compose || docker compose version >/dev/null 2>&1; } ||
    apt_install docker.io docker-compose ca-certificates || return 1
  have docker-compose || compose=(docker compose)
}

# engine uses the container engine that already runs. If there is none, root starts one, with the options in the array
# engine_options.
engine() {
  docker info >/dev/null 2>&1 && return
  [[ $(id -u) == 0 ]] || return 1
  have dockerd || apt_install docker.io || return 1
  export DOCKER_HOST=unix://$dir/docker.sock
  dockerd --host "$DOCKER_HOST" --data-root "$dir/data" --exec-root "$dir/exec" --pidfile "$dir/docker.pid" \
    "${engine_options[@]}" >"$dir/dockerd.log" 2>&1 </dev/null &
  local pid=$! try
  for ((try = 0; try < 300; try++)); do
    docker info >/dev/null 2>&1 && return
    kill -0 "$pid" 2>/dev/null || break
    sleep 0.1
  done
  say "dockerd does not start:"
  tail -n 5 "$dir/dockerd.log" >&2
  return 1
}

# stop_engine stops the engine that was started by the function engine. If the root folder is a private mount, as in a
# container, dockerd mounts its data folder, and leaves it mounted when it exits.
stop_engine() {
  stop_pid "$dir/docker.pid"
  ! grep -q " $dir/data " /proc/self/mountinfo 2>/dev/null || umount "$dir/data"
}

# need_engine installs and starts what a test needs. If a user other than root has no engine, it ends the script with a
# message that names what was not tested.
need_engine() {
  programs && engine && return
  [[ $(id -u) != 0 ]] || die "cannot install or start a container engine"
  not_run "$1: no container engine is running, and only root can start one"
}

# test_project sets the variables of docker-compose.yml, so that a test has its own containers and ports.
test_project() {
  export COMPOSE_PROJECT_NAME=namesrv-test-$$ COMPOSE_INTERACTIVE_NO_CLI=1
  export NS1_PORT=127.0.0.1:${NS1_PORT:-19876} NS2_PORT=127.0.0.1:${NS2_PORT:-19877} NS3_PORT=127.0.0.1:${NS3_PORT:-19878}
  export NS1_HTTP_PORT=127.0.0.1:${NS1_HTTP_PORT:-19874} NS2_HTTP_PORT=127.0.0.1:${NS2_HTTP_PORT:-19884}
  export NS3_HTTP_PORT=127.0.0.1:${NS3_HTTP_PORT:-19894}
  export NS4_PORT=127.0.0.1:${NS4_PORT:-19879} BROKER_PORT=127.0.0.1:${BROKER_PORT:-20911} PROMETHEUS_PORT=127.0.0.1:${PROMETHEUS_PORT:-19090}
  limit_open_files
}

# limit_open_files caps the peers' limit of open files at ours, which an engine inside a container cannot exceed.
limit_open_files() {
  NAMESRV_NOFILE=$(ulimit -Hn)
  if [[ $NAMESRV_NOFILE == unlimited ]] || ((NAMESRV_NOFILE > 65536)); then NAMESRV_NOFILE=65536; fi
  export NAMESRV_NOFILE
}

# build_namesrv builds the image of the peers.
build_namesrv() {
  build_image
  export GOPROXY GOSUMDB GOFLAGS
  GOPROXY=${GOPROXY:-$(go env GOPROXY)} GOSUMDB=${GOSUMDB:-$(go env GOSUMDB)} GOFLAGS=${GOFLAGS:-}
  retry "${compose[@]}" build ns1 >"$dir/build.log" 2>&1 || {
    tail -n 20 "$dir/build.log" >&2
    die "cannot build the image"
  }
}

# build_image sets GO_IMAGE, the image that contains Go: the one that the user chose, the public one, or a replacement.
build_image() {
  [[ -z ${GO_IMAGE:-} ]] || return 0
  local public=docker.io/library/golang:1.27
  if docker image inspect "$public" >/dev/null 2>&1 || pull "$public" >/dev/null 2>&1; then
    export GO_IMAGE=$public
    return
  fi
  say "cannot pull $public: building a replacement"
  stand_in
}

# pull downloads an image. It fails after 20 s if the registry does not respond.
pull() { timeout 20 docker manifest inspect "$1" && timeout 600 docker pull -q "$1"; }

# static_busybox installs a busybox that needs no libraries.
static_busybox() {
  if ! have busybox || ldd "$(command -v busybox)" >/dev/null 2>&1; then
    apt_install busybox-static
  fi
}

# busybox_root creates a folder with the files that a container needs to run shell scripts.
busybox_root() {
  local root=$1 applet
  static_busybox
  mkdir -p "$root"/{bin,etc,tmp}
  chmod 1777 "$root/tmp"
  cp "$(command -v busybox)" "$root/bin/busybox"
  for applet in $("$root/bin/busybox" --list); do
    [[ $applet == busybox ]] || ln -s busybox "$root/bin/$applet"
  done
  echo 'root:x:0:0:root:/:/bin/sh' >"$root/etc/passwd"
  echo 'root:x:0:' >"$root/etc/group"
}

# stand_in builds an image that replaces the public Go image. It contains busybox, and the certificates and the Go
# installation of this machine.
stand_in() {
  local root=$dir/rootfs go_root
  busybox_root "$root"
  [[ -f /etc/ssl/certs/ca-certificates.crt ]] || apt_install ca-certificates
  mkdir -p "$root"/{etc/ssl/certs,go}
  cp /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/"
  go_root=$(go env GOROOT)
  export GO_IMAGE=namesrv-build:local
  tar -c --transform 's,^rootfs,.,' --transform "s,^${go_root#/},usr/local/go," \
    -C "$dir" rootfs -C / "${go_root#/}" |
    docker import -c 'ENV PATH=/usr/local/go/bin:/bin GOPATH=/go GOTOOLCHAIN=local' -c 'WORKDIR /go' - "$GO_IMAGE" >/dev/null
}

# stand_in_prometheus builds an image that replaces the public Prometheus image. It contains Prometheus from its Debian
# package.
stand_in_prometheus() {
  local root=$dir/prometheus-root file
  apt_unpack prometheus "$dir/prometheus-package" || return 1
  mkdir -p "$root"/{bin,prometheus,tmp}
  cp "$dir/prometheus-package/usr/bin/prometheus" "$root/bin/"
  for file in $(ldd "$root/bin/prometheus" | grep -o '/[^ ]*'); do
    install -D "$file" "$root$file"
  done
  export PROMETHEUS_IMAGE=namesrv-prometheus:local
  tar -c -C "$root" . | docker import -c 'ENTRYPOINT ["/bin/prometheus"]' - "$PROMETHEUS_IMAGE" >/dev/null
}

# broker_scripts writes mqbroker and mqshutdown into a folder. Its other arguments are options for java. Like Apache's
# scripts, mqbroker stays the parent of the JVM and forwards no signals, and mqshutdown signals the JVM without waiting.
broker_scripts() {
  cat >"$1/mqbroker" <<SCRIPT
java \$JAVA_OPT_EXT ${*:2} org.apache.rocketmq.broker.BrokerStartup "\$@"
exit # keeps the shell from replacing itself with its last command
SCRIPT
  cat >"$1/mqshutdown" <<'SCRIPT'
[ "$1" = broker ] && jvm=$(pidof java) && kill $jvm
SCRIPT
}

# stand_in_broker builds an image that replaces the image of the broker. Instead of running a broker, it checks that the
# configuration file exists and that it can connect to all name servers. It also prints the address that it would declare.
# After SIGTERM, it takes a second to stop.
stand_in_broker() {
  local root=$dir/broker-root applet
  static_busybox
  mkdir -p "$root/bin" "$root/tmp"
  cp "$(command -v busybox)" "$root/bin/busybox"
  for applet in sh grep tr nc sleep pidof; do ln -s busybox "$root/bin/$applet"; done
  broker_scripts "$root"
  cat >"$root/bin/java" <<'SCRIPT'
#!/bin/sh
trap 'sleep 1; echo "shutdown complete"; exit 143' TERM
shift $(($# - 2))
[ "$1" = -c ] && grep -q '^brokerClusterName=' "$2" || exit 1
echo "zone $ROCKETMQ_ZONE"
for server in $(echo "$NAMESRV_ADDR" | tr ';' ' '); do
  nc -w 2 "${server%:*}" "${server#*:}" </dev/null || exit 1
  echo "reached $server"
done
while :; do sleep 1; done
SCRIPT
  chmod +x "$root/bin/java"
  export ROCKETMQ_IMAGE=namesrv-broker:local
  tar -c -C "$root" . | docker import -c 'WORKDIR /' - "$ROCKETMQ_IMAGE" >/dev/null
}

# java_image builds the image JAVA_IMAGE from the JDK of this machine. Its script mqbroker starts a real broker, once the
# jar files are added to /rocketmq/lib.
java_image() {
  local root=$dir/java-root jdk file
  jdk=$(dirname "$(dirname "$(readlink -f "$(command -v java)")")")
  busybox_root "$root"
  mkdir -p "$root"/{jdk,rocketmq}
  tar -c -h --exclude src.zip -C "$jdk" bin conf lib | tar -x -C "$root/jdk"
  for file in $(ldd "$jdk"/bin/java "$jdk"/lib/{,server/}*.so 2>/dev/null | grep -o '[[:space:]]/[^ ]*' | sort -u); do
    [[ $file == "$jdk"/* ]] || install -D "$file" "$root$file"
    [[ $file != */libc.so.6 ]] || cp "${file%/*}"/lib{pthread.so.0,dl.so.2,rt.so.1} "$root${file%/*}/" # for RocksDB in the broker
  done
  broker_scripts "$root/rocketmq" -XX:TieredStopAtLevel=1 -cp "'/rocketmq/lib/*'" \
    --add-exports=java.base/{jdk.internal.ref,sun.nio.ch}=ALL-UNNAMED --add-opens=java.base/java.{nio,lang}=ALL-UNNAMED
  export JAVA_IMAGE=namesrv-java:local
  tar -c -C "$root" . | docker import -c 'ENV PATH=/jdk/bin:/bin ROCKETMQ_HOME=/rocketmq' -c 'WORKDIR /rocketmq' - "$JAVA_IMAGE" >/dev/null
}
