# shellcheck shell=bash
# Settings and functions for the peers of scripts/cluster. Scripts source this file after lib.sh, from the root of the
# repository. It must work with bash 3.2, where "set -u" rejects the plain expansion of an empty array.

dir=${NAMESRV_CLUSTER_DIR:-$PWD/.cluster}
read -r -a client <<<"${NAMESRV_CLIENT_PORTS:-9876 9886 9896}"
read -r -a peer <<<"${NAMESRV_PEER_PORTS:-9875 9885 9895}"
read -r -a admin <<<"${NAMESRV_ADMIN_PORTS:-9874 9884 9894}"
[[ ${#client[@]} == 3 && ${#peer[@]} == 3 && ${#admin[@]} == 3 ]] || die "NAMESRV_CLIENT_PORTS, NAMESRV_PEER_PORTS and NAMESRV_ADMIN_PORTS must contain three ports each"
unset NAMESRV_CLIENT_PORTS NAMESRV_PEER_PORTS NAMESRV_ADMIN_PORTS NAMESRV_CLUSTER_DIR
binary=$dir/namesrv

# Node IDs of the peers, in the order of their ports. Functions in this file take the index of a peer in this list: 0, 1
# or 2.
names=(n1 n2 n3)

# admin_url prints the address at which a peer accepts commands.
admin_url() { echo "http://127.0.0.1:${admin[$1]}"; }

# File with the secret that the peers share. "scripts/cluster up" creates it.
secret=$dir/peer.secret

# launch starts a peer if it does not run.
launch() {
  local i=$1 name=${names[$1]}
  if alive "$dir/$name.pid" "$binary"; then
    say "$name is already running"
    return
  fi
  mkdir -p -m 700 "$dir/$name"
  HOME=$dir/$name nohup "$binary" server --node-id "$name" --data-dir "$dir/$name" \
    --listen "127.0.0.1:${client[$i]}" --advertise "127.0.0.1:${client[$i]}" \
    --peer-listen "127.0.0.1:${peer[$i]}" --peer-advertise "127.0.0.1:${peer[$i]}" \
    --admin-listen "127.0.0.1:${admin[$i]}" --bootstrap-expect 3 --peer-secret-file "$secret" \
    --join "127.0.0.1:${peer[0]},127.0.0.1:${peer[1]},127.0.0.1:${peer[2]}" \
    >>"$dir/$name.log" 2>&1 </dev/null &
  echo $! >"$dir/$name.pid"
}

# await waits until a peer is ready.
await() {
  local i=$1 name=${names[$1]} try
  for ((try = 0; try < 300; try++)); do
    "$binary" healthcheck --admin "$(admin_url "$i")" >/dev/null 2>&1 && return
    alive "$dir/$name.pid" "$binary" || die "$name has exited: $(tail -n 1 "$dir/$name.log")"
    sleep 0.1
  done
  die "$name is not ready after 30 s: $(tail -n 1 "$dir/$name.log")"
}
