# shellcheck shell=bash disable=SC2154 # variables are set by the script that sources this file
# Brings the peers ns1, ns2 and ns3 to their limits, in containers with the memory of docker-compose.yml. This file is a
# part of test/shell/compose-test, and uses its functions.

# address prints the client address of a service. If it can, it avoids the published port, because the engine's proxy
# there would read the answers that a client leaves unread.
address() {
  local ip port=${1^^}_PORT
  ip=$(docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$(container "$1")")
  if [[ $(docker info -f '{{.OperatingSystem}} {{.SecurityOptions}}') =~ Desktop|rootless || $(uname) != Linux ]]; then
    echo "${!port}"
  else
    echo "$ip:9876"
  fi
}

# attack runs an attack of test/system/attack against each of the given services.
attack() {
  local name=$1 service servers=()
  shift
  for service in "$@"; do servers+=("$(address "$service")"); done
  [[ -x $dir/attack ]] || go build -o "$dir/attack" ./test/system/attack
  "$dir/attack" "$name" "${servers[@]}"
}

# survived checks that no peer has ended, and that all have their data and accept more after they were killed.
survived() {
  local peers=("$(container ns1)" "$(container ns2)" "$(container ns3)")
  all unharmed ns1 ns2 ns3 || die "$1: a peer has ended"
  docker restart -t 0 "${peers[@]}" >/dev/null
  poll 120 "$1: not all peers are healthy after a restart" all healthy ns1 ns2 ns3
  put_through ns1 "after${#put[@]}=restart"
  poll 20 "$1: a peer lacks data after a restart" all holds ns1 ns2 ns3
  all unharmed ns1 ns2 ns3 || die "$1: a peer has ended after a restart"
  step "$1: all peers stayed alive, and accept data after a restart"
}

# check_limits takes several minutes, and leaves the tables full.
check_limits() {
  attack registrations ns1 ns2 ns3
  survived "huge registrations"

  attack readers ns1 ns2 ns3
  survived "3,000 clients that never read"

  attack overwrite ns1
  survived "one key written 700 times with 3 MB"

  NAMESRV_NOFILE=4096 "${compose[@]}" up -d ns1 ns2 ns3
  poll 90 "not all peers are healthy with 4,096 descriptors" all healthy ns1 ns2 ns3
  attack connections ns1 ns2 ns3
  survived "more connections than descriptors"

  # ns3 loads its own full tables, and then receives others, because the leader no longer has the entries that it missed.
  attack fill ns1
  all unharmed ns1 ns2 ns3 || die "full tables: a peer has ended"
  docker stop -t 45 "$(container ns3)" >/dev/null
  attack fill ns1 ns2
  namesrv ns1 kv delete attack 0 # makes room
  put_through ns1 missed=snapshot
  docker start "$(container ns3)" >/dev/null
  poll 180 "ns3 does not catch up" holds ns3
  survived "a follower that receives a snapshot of full tables"
}
