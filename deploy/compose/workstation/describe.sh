# shellcheck shell=bash
# Describes the cluster in $draft: the operator's files from $dir, what is missing for a new cluster, and the scripts and
# the image of this clone. $dir itself changes only in store_draft, so a refused run leaves no wrong value behind.

clone=$(cd "$scripts/../.." && pwd)
peers_line='^[^#=]*PEERS[[:space:]]*[=:]' # only finds the line: Compose on the hosts reads all values

write_draft() {
  local name
  mkdir -m 700 "$draft"
  cp -R "$scripts/compose.yaml" "$scripts/namesrv" "$scripts/up" "$scripts/host" "$draft"
  for name in cluster.env peer.secret keepalived.conf access.keys config cluster.id history; do
    if [[ -e $dir/$name ]]; then
      cp -RL "$dir/$name" "$draft"
    fi
  done
  find "$draft" -name .DS_Store -delete # macOS's Finder writes these, and a new file would restart every peer

  if ! has_peers; then
    first_settings >"$draft/cluster.env"
    if [[ -e $dir/cluster.env ]]; then
      awk 1 "$dir/cluster.env" >>"$draft/cluster.env" # awk adds a missing last newline
    fi
  fi
  if [[ ! -s $draft/peer.secret ]]; then
    (umask 077 && new_secret >"$draft/peer.secret") || die "cannot create a secret"
  fi
  if [[ $floating_ip ]]; then
    keepalived_conf >"$draft/keepalived.conf"
  fi

  image_source >"$draft/image.source"
  if [[ -s $dir/image.tar ]] && cmp -s "$dir/image.source" "$draft/image.source"; then
    cp "$dir/image.tar" "$draft" # a new image would restart every peer
  fi
}

# store_draft stores the scripts and the generated files, but not the operator's, which may have been edited meanwhile.
# It must come before the first host changes, so that the directory's history lacks no change of its own.
store_draft() {
  local name names='compose.yaml namesrv up image.tar image.source cluster.id history'
  has_peers || names="$names cluster.env"
  [[ -s $dir/peer.secret ]] || names="$names peer.secret"
  [[ -z $floating_ip ]] || names="$names keepalived.conf"

  mkdir -p "$dir"
  chmod 700 "$dir"
  cp -R "$draft/host" "$dir"
  for name in $names; do
    if [[ -e $draft/$name ]] && ! cmp -s "$draft/$name" "$dir/$name"; then
      cp -p "$draft/$name" "$dir"
    fi
  done
}

has_peers() { grep -Eqs "$peers_line" "$dir/cluster.env"; }

new_secret() {
  od -An -v -N32 -tx1 /dev/urandom | tr -d ' \n'
  echo
}

# first_settings prints PEERS for a new cluster. For a running one, it prints the settings that its hosts agree on.
first_settings() {
  local host deployed=''
  for host in "${hosts[@]}"; do
    if fact "$host" env | grep -E "$peers_line" >/dev/null; then
      deployed="$deployed $host"
    fi
  done
  if [[ $deployed ]]; then
    # shellcheck disable=SC2086 # one word per host
    common_settings $deployed
  elif ((${#hosts[@]} >= 3)); then
    echo "PEERS=$(all_addresses | sed 's/$/:9875/' | paste -sd , -)"
  else
    die "$dir describes no cluster yet: list all hosts, at least three"
  fi
}

# common_settings HOST... prints the first host's PEERS, and the other lines that are in force in the .env of every host.
common_settings() {
  local host host_count=$#
  local per_host='PEERS|PEER_HOST|PEER_DIGEST|NAMESRV_NODE_ID|NAMESRV_ADVERTISE|NAMESRV_BOOTSTRAP_EXPECT'
  fact "$1" env | grep -E "$peers_line" | tail -n 1
  for host in "$@"; do
    fact "$host" env | last_line_of_each_name
  done >"$work/all-settings"
  sort "$work/all-settings" | uniq -c | sed -n "s/^ *$host_count //p" | grep -vE "^($per_host)=" || true
}

last_line_of_each_name() {
  awk -F = '
    /^[A-Za-z_][A-Za-z0-9_]*=/ { last[$1] = $0 }
    END { for (name in last) print last[name] }
  '
}

floating_ip_in() {
  if [[ -e $1/keepalived.conf ]]; then
    sed -n 's/^[$]FLOATING_IP=\([0-9.]*\).*/\1/p' "$1/keepalived.conf"
  fi
}

changes_floating_ip() { [[ $floating_ip && $floating_ip != "$(floating_ip_in "$dir")" ]]; }

# keepalived_conf prints the directory's file with the given floating IP, or else a new file.
keepalived_conf() {
  local set_address="/^[\$]FLOATING_IP=/s/=.*/=$floating_ip/"
  if [[ -e $dir/keepalived.conf ]]; then
    sed "$set_address" "$dir/keepalived.conf"
  else
    sed -e "$set_address" -e "s/virtual_router_id 76/virtual_router_id $(router_id)/" \
      "$clone/deploy/keepalived/keepalived.conf"
  fi
}

# router_id prints the VRRP ID, which must be the same on all hosts of a cluster, and unique in the subnet.
router_id() {
  local installed earlier_releases=76 third fourth id
  installed=$(all_facts router_id | sed -n 1p)
  if [[ $installed ]]; then
    echo "$installed"
  elif [[ $mode == prepare && -s $dir/peer.secret ]]; then
    echo $earlier_releases # the cluster may be running already, and nobody can ask its hosts
  else
    # The 254 addresses of a /24 subnet get different IDs from 1 to 255, without that of earlier releases.
    IFS=. read -r _ _ third fourth <<<"$floating_ip"
    id=$(((37 * third + fourth + 253) % 254 + 1))
    echo $((id == earlier_releases ? 255 : id))
  fi
}

release() { sed -n 's|.*localhost/namesrv:\([^}]*\)}.*|\1|p' "$scripts/compose.yaml"; }

commit() { git -C "$clone" rev-parse HEAD 2>/dev/null || true; }

# image_architecture prints what the hosts report, or else --arch, or else that of the directory's last image. Nothing
# means that of this machine.
image_architecture() {
  if [[ $mode != prepare ]]; then
    docker_architecture "$(fact "${hosts[0]}" architecture)"
  elif [[ $architecture ]]; then
    echo "$architecture"
  elif [[ -e $dir/image.source ]]; then
    cut -d ' ' -f 3 "$dir/image.source"
  fi
}

# image_source prints a line that changes whenever the image would.
image_source() {
  local local_changes
  local_changes=$({ git -C "$clone" diff HEAD 2>/dev/null || true; } | cksum)
  echo "$(release) $(commit) $(image_architecture) $local_changes"
}

has_image() { [[ -e $draft/image.tar ]]; }

# build_image saves the image under a temporary name, so that a host can load and try it without replacing its own.
build_image() {
  local version target
  version=$(release)
  target=$(image_architecture)
  say "Building namesrv $version"
  docker build -t "localhost/namesrv:$version" ${target:+--platform "linux/$target"} \
    --build-arg "VERSION=$version" --build-arg "COMMIT=$(commit)" "$clone" >&2 ||
    die "cannot build the image: this machine needs Docker, with emulation if the hosts have another CPU architecture"
  docker tag "localhost/namesrv:$version" localhost/namesrv:staged
  docker save localhost/namesrv:staged >"$draft/image.tar"
  docker rmi localhost/namesrv:staged >/dev/null
}
