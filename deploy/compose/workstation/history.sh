# shellcheck shell=bash
# Keeps a directory from being deployed to the wrong cluster, or over newer changes. Two of its files serve this:
#
#   cluster.id   a line "cluster ID", and a line "host ADDRESS" for each host of the last run
#   history      one revision per line: a checksum of the operator's files, the time, and who deployed them
#
# Each host records the cluster's ID and its own revision (host/record.sh), and host/check compares them with these files.

# check_identity requires that at least one host belongs to the directory's cluster. The others may be new.
check_identity() {
  local host
  if [[ ! -e $dir/cluster.id ]] && ! has_peers; then
    return # the directory describes no cluster yet
  fi
  for host in "${hosts[@]}"; do
    if belongs_to_cluster "$host"; then
      return
    fi
  done
  say "deploy: $dir belongs to another cluster: none of these hosts is one of its own. Nothing was changed."
  say "  For a second cluster, choose another directory with --dir DIR."
  say "  To add a host, also list the current ones."
  say "  To rebuild a lost cluster on these hosts, put them into PEERS in cluster.env, and delete any cluster.id."
  exit 1
}

# belongs_to_cluster recognizes a host by its record, even at a new address. A host that has lost its disk has no record,
# but still has its address.
belongs_to_cluster() {
  local address id
  address=$(address_of "$1")
  id=$(values_in "$dir/cluster.id" cluster)
  if [[ $id ]]; then
    [[ $(fact "$1" cluster) == "$id" ]] || grep -qxF "host $address" "$dir/cluster.id"
  else
    # The directory was generated or made by hand. If the host has a secret, host/check compares it with ours.
    [[ $(fact "$1" has_secret) ]] || grep -qwF "$address" "$dir/cluster.env"
  fi
}

# bind_to_cluster writes cluster.id. A directory without an ID takes that of its hosts, or else gets a new one.
bind_to_cluster() {
  local id
  id=$(values_in "$dir/cluster.id" cluster)
  id=${id:-$(all_facts cluster | sed -n 1p)}
  id=${id:-$(new_secret | cut -c 1-16)}
  {
    echo "cluster $id"
    all_addresses | sort | sed 's/^/host /'
  } >"$draft/cluster.id"
}

# extend_history makes the last line of the history describe the draft. If a host has the same files already, its
# revision is used, so that equal copies of the directory never conflict. Otherwise, a run with --overwrite or --force
# always gets a new one, so that the copies that it overrides are out of date.
extend_history() {
  local checksum last revision
  checksum=$(operator_files | cksum | cut -d ' ' -f 1)
  touch "$draft/history"
  last=$(tail -n 1 "$draft/history")
  revision=$(all_facts revision | grep "^$checksum " | sed -n 1p || true)
  if [[ -z $revision && -z $override && $last == "$checksum "* ]]; then
    revision=$last
  fi
  if [[ -z $revision ]]; then
    revision="$checksum $(date -u +%Y-%m-%dT%H:%M:%SZ) $(id -un)@$(uname -n)"
  fi
  if [[ $revision != "$last" ]]; then
    echo "$revision" >>"$draft/history"
  fi
}

# operator_files prints the contents that a revision stands for. The secret is not among them, because it is rotated
# without deploy. The order of the settings is ignored, because first_settings does not preserve it.
operator_files() (
  local name
  cd "$draft" || exit
  sort -u cluster.env
  find . -type f \( -path ./keepalived.conf -o -path ./access.keys -o -path './config/*' \) | sort |
    while IFS= read -r name; do
      echo "$name"
      cat "$name"
    done
)

print_how_to_fetch() {
  local shown
  shown=$(printf %q "$dir")
  say "To fetch the cluster's current directory, run this, and then repeat your own edits in it:"
  if [[ -e $dir ]]; then
    say "  mv $shown $shown.$(date +%Y%m%d-%H%M%S)"
  fi
  say "  scp -rp $1:namesrv-peer $shown"
}
