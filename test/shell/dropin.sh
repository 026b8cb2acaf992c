# shellcheck shell=bash disable=SC2154 # $dir is set by the script that sources this file
# Tests the image of deploy/drop-in with the start commands of other projects. Source this file after engine.sh, and call
# test_drop_in with the image of the name server.

drop_in_containers=()

# stand_in_shell builds an image like the public bash image from the busybox and bash of this machine, and sets SHELL_IMAGE
# to its name.
stand_in_shell() {
  local root=$dir/shell-root file
  busybox_root "$root"
  install -D "$(command -v bash)" "$root/usr/local/bin/bash"
  for file in $(ldd "$(command -v bash)" | grep -o '/[^ ]*'); do install -D "$file" "$root$file"; done
  SHELL_IMAGE=namesrv-shell:local
  tar -c -C "$root" . | docker import -c 'ENV PATH=/usr/local/bin:/bin' - "$SHELL_IMAGE" >/dev/null
}

# serves starts a container with the given arguments of "docker run", and waits until its name server is ready. Then it
# stops the container as Kubernetes does: it runs the given preStop command, if there is one, and then sends SIGTERM.
serves() {
  local what=$1 prestop=$2 container
  shift 2
  container=$(docker run -d "$@")
  drop_in_containers+=("$container") # the calling script removes them when it exits
  poll 60 "the name server started like $what is not healthy" docker exec "$container" namesrv healthcheck
  lists_process "$container" || die "$what: ps does not show a Java name server: $(docker exec "$container" ps -ef)"
  [[ -z $prestop ]] || docker exec "$container" sh -c "$prestop"
  docker stop -t 45 "$container" >/dev/null
  docker logs "$container" >"$dir/drop-in.log" 2>&1
  grep -q NAMESRV_BOOTSTRAP_EXPECT "$dir/drop-in.log" || die "$what: the log does not explain how to form a cluster"
  [[ $(docker inspect -f '{{.State.ExitCode}}' "$container") == 0 ]] ||
    die "$what: the name server did not stop by itself: $(tail -n 5 "$dir/drop-in.log")"
  docker rm "$container" >/dev/null
  say "the drop-in image starts and stops like $what"
}

# check_health_checks starts a Compose project in which a service waits for five name servers, each with another of the
# health checks that are common for apache/rocketmq.
check_health_checks() {
  local file=$dir/health.yml name check
  local project=("${compose[@]}" -p "$COMPOSE_PROJECT_NAME-health" -f "$file")
  echo 'services:' >"$file"
  while read -r name check; do
    printf '  %s: {image: "%s", network_mode: none, command: sh mqnamesrv, healthcheck: {interval: 1s, retries: 60, test: %s}}\n' \
      "$name" "$1" "$check" >>"$file"
  done <<'CHECKS'
tcp [CMD, bash, -c, "echo > /dev/tcp/127.0.0.1/9876"]
clusters [CMD, sh, mqadmin, clusterList, -n, "localhost:9876"]
topics [CMD-SHELL, "</dev/tcp/localhost/9876 && sh mqadmin topicList -n localhost:9876"]
log [CMD-SHELL, "grep -q 'The Name Server boot success' ~/logs/rocketmqlogs/namesrv.log"]
process [CMD-SHELL, "ps -ef | grep 'Namesrv[S]tartup'"]
CHECKS
  cat >>"$file" <<SERVICE
  broker:
    image: "$1"
    network_mode: none
    command: [sh, -c, "! sh mqadmin clusterList && ! sh mqadmin updateTopic 2>&1 && echo has waited"]
    depends_on:
$(printf '      %s: {condition: service_healthy}\n' tcp clusters topics log process)
SERVICE
  timeout 120 "${project[@]}" run -T --rm broker >"$dir/health.log" 2>&1 </dev/null || true
  "${project[@]}" down -t 30 >/dev/null 2>&1
  grep -q 'has waited' "$dir/health.log" || die "a service that waits for the health checks has not run: $(tail "$dir/health.log")"
  grep -q 'Run the real mqadmin' "$dir/health.log" || die "mqadmin does not say where the real tool is: $(tail "$dir/health.log")"
  say "a service that waits for the usual health checks starts"
}

# lists_process succeeds if the usual search for the JVM finds the server in a container. The shell reads the pipeline
# from standard input, because it would find itself if the pipeline were an argument.
lists_process() {
  docker exec -i "$1" sh <<<'ps -ef | grep java | grep NamesrvStartup' | contains 'namesrv server'
}

# refuses runs a container that must exit with an error about its data directory.
refuses() {
  local what=$1
  shift
  if timeout 60 docker run --rm "$@" >"$dir/drop-in.log" 2>&1 || ! grep -q 'not writable' "$dir/drop-in.log"; then
    die "$what: the name server does not refuse to start: $(tail -n 5 "$dir/drop-in.log")"
  fi
  say "the drop-in image refuses to start as $what"
}

# check_storage tests volumes and file systems that the user of the image cannot write to.
check_storage() {
  local volume=(-v "$dir/volume:/home/rocketmq/namesrv")
  local as_root=(docker run --rm -u 0 "${volume[@]}" "$1")
  install -d -m 555 "$dir/volume"
  serves "a server whose volume belongs to root" "namesrv doctor | grep 'temporary directory'" "${volume[@]}" "$1"
  serves "a server with a read-only root file system" "namesrv doctor | grep 'temporary directory'" --read-only "$1"
  refuses "a cluster member without a writable volume" -e NAMESRV_BOOTSTRAP_EXPECT=0 -e NAMESRV_PEER_NETWORK_TRUSTED=true "${volume[@]}" "$1"
  "${as_root[@]}" mkdir -m 700 /home/rocketmq/namesrv/raft
  refuses "a server that cannot read its data" "${volume[@]}" "$1"
  "${as_root[@]}" rmdir /home/rocketmq/namesrv/raft
}

# survives_replacement writes to a server that is also a controller, and reads the value from a new container with the
# same arguments of "docker run". Elections are in the same log as that value.
survives_replacement() {
  local what=$1 container command
  shift
  for command in "put replaced key value" "get replaced key"; do
    container=$(docker run -d -v "$dir/config:/home/rocketmq/config:ro" "$@" sh mqnamesrv -c /home/rocketmq/config/controller.p)
    drop_in_containers+=("$container")
    poll 60 "the name server with $what is not healthy" docker exec "$container" namesrv healthcheck
    docker exec "$container" sh -c "namesrv kv $command" >/dev/null || die "with $what, namesrv kv $command fails"
    docker rm -f "$container" >/dev/null
  done
  say "with $what, the data survives the container"
}

# check_controller_store uses the settings of github.com/itboon/rocketmq-helm, whose volume is at controllerStorePath.
check_controller_store() {
  local store=/home/rocketmq/controller-data prefix=$COMPOSE_PROJECT_NAME
  printf 'enableControllerInNamesrv=true\ncontrollerDLegerSelfId=n0\ncontrollerStorePath=%s\n' "$store" >"$dir/config/controller.p"
  docker run --rm -u 0 -v "$prefix-store:$store" "$1" sh -c "mkdir $store/dledger-n0 && chown -R 3000 $store"
  survives_replacement "a volume at controllerStorePath" -v "$prefix-store:$store" \
    -e NAMESRV_ADMIN_TOKEN_FILE=/home/rocketmq/namesrv/raft/admin-token "$1"
  survives_replacement "the volume of the manual" -v "$prefix-own:/home/rocketmq/namesrv" "$1"
  docker volume rm "$prefix-store" "$prefix-own" >/dev/null
}

# test_drop_in runs the start commands of several other projects, with the users, variables and volumes of these
# projects.
test_drop_in() {
  local image=namesrv-rocketmq:local version
  [[ -n ${SHELL_IMAGE:-} ]] || stand_in_shell
  docker build -q -t "$image" --build-arg NAMESRV_IMAGE="$1" --build-arg SHELL_IMAGE="$SHELL_IMAGE" deploy/drop-in >/dev/null 2>&1 ||
    die "cannot build the drop-in image"
  mkdir -p "$dir/logs" "$dir/config"
  printf 'listenPort=9876\ndefaultThreadPoolNums=4\n' >"$dir/config/namesrv.p"

  # github.com/apache/rocketmq-docker: templates/docker-compose/rmq5-docker-compose.yml
  serves "the compose file of rocketmq-docker" "" -v "$dir/logs:/home/rocketmq/logs" "$image" sh mqnamesrv

  # github.com/apache/rocketmq-docker: rocketmq-k8s-helm/templates/nameserver/deployment.yaml
  serves "the chart of rocketmq-docker" "" -v "$dir/config:/home/rocketmq/config:ro" -e JAVA_HEAP_SIZE=1792M \
    --entrypoint /bin/sh "$image" -c "./mqnamesrv -c /home/rocketmq/config/namesrv.p"

  # github.com/apache/rocketmq-operator: pkg/controller/nameservice/nameservice_controller.go. It sets no command, and its
  # own image runs as root.
  serves "rocketmq-operator" "" -u 0 -v "$dir/logs:/home/rocketmq/logs" "$image"

  # github.com/itboon/rocketmq-helm: charts/rocketmq/templates/configmap.yaml. Its script ends with this command. The shell
  # does not pass on SIGTERM, so the chart stops the name server with mqshutdown.
  serves "the chart rocketmq-helm" "./mqshutdown namesrv" -e ROCKETMQ_PROCESS_ROLE=nameserver --entrypoint sh "$image" -c \
    "java -version; java -server -XX:+UseG1GC -Xms600M -cp .:/conf org.apache.rocketmq.namesrv.NamesrvStartup; exit"

  # github.com/apache/rocketmq-dashboard: deploy/rocketmq/docker-compose.yml
  serves "the compose file of rocketmq-dashboard" "" -e JAVA_OPT_EXT="-Xms512m -Xmx512m" "$image" sh bin/mqnamesrv

  # These commands use paths that contain the version of another image, including that of docker-compose.yml. The user
  # has no name, as on OpenShift.
  for version in 4.9.4 5.5.0 "$(sed -n 's|.*apache/rocketmq:\(.*\)}|\1|p' docker-compose.yml)"; do
    serves "a chart with the paths of $version" "" -u 1000660000:0 --cap-drop ALL --entrypoint bash "$image" -c \
      "cd /home/rocketmq/rocketmq-$version/bin && ./mqnamesrv"
  done

  serves "a file with a broker's setting as an argument" "" "$image" sh mqnamesrv autoCreateTopicEnable=true
  check_storage "$image"
  check_controller_store "$image"
  check_health_checks "$image"
}
