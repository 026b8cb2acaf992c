# shellcheck shell=bash
# Directories that belong to another cluster, are stale, generated or lost.
# shellcheck disable=SC2016 # the hosts expand the commands in single quotes

staging=(--floating-ip 10.0.0.60 10.0.0.4 10.0.0.5 10.0.0.6)

router_id_of() { sed -n 's/^ *virtual_router_id //p' "$LAB/$1/keepalived/keepalived.conf"; }

# retire HOST... leaves empty hosts.
retire() {
  local host
  for host; do
    "$lab" erase "$host"
    "$lab" boot "$host"
  done
}

second_cluster() {
  unchanged_by refuses "belongs to another cluster" "${staging[@]}"
  refuses "belongs to another cluster" --force "${staging[@]}"
  refuses "belongs to another cluster" --prepare "${staging[@]}"
  cp "$described/cluster.env" "$LAB/cluster.env"
  sed -i 's/^PEERS=.*/PEERS=10.0.0.4:9875,10.0.0.5:9875,10.0.0.6:9875/' "$described/cluster.env"
  refuses "belongs to another cluster" "${staging[@]}"
  cp "$LAB/cluster.env" "$described"

  cp -a "$described" "$workstation/without-id"
  rm "$workstation"/without-id/{cluster.id,history}
  refuses "belongs to another cluster" --dir without-id "${staging[@]}"

  succeeds --dir staging "${staging[@]}"
  printed "Clients: 10.0.0.60:9876"
  [[ $(router_id_of 10.0.0.4) != "$(router_id_of 10.0.0.1)" ]] || die "both clusters have one VRRP ID"
  unchanged_by refuses "belongs to another cluster" --force --dir staging "${all[@]:2}"
  unchanged_by refuses "10.0.0.4: this host belongs to another cluster" --force "${all[@]}" 10.0.0.4
  without_restart succeeds "${all[@]:2}"
  judge
  answers_on_one_host 10.0.0.60 9876 || die "the second cluster has lost its floating IP"
  retire 10.0.0.{4,5,6}
}

stale_copy() {
  cp -a "$described" "$workstation/colleague"
  add_setting NEWER=1
  succeeds "${all[@]}"
  unchanged_by refuses "lacks this host's last change" --dir colleague "${all[@]}"
  judge NEWER=1

  cp -a "$workstation/colleague" "$workstation/forced"
  on workstation "$(grep -E '^  (mv|scp) ' "$LAB/output")"
  without_restart succeeds --dir colleague "${all[@]}"

  succeeds --force --dir forced "${all[@]}"
  ! has_setting 10.0.0.1 NEWER=1 || die "--force has not deployed the stale copy"
  refuses "lacks this host's last change" "${all[@]}"
  fetch
}

older_clone() {
  local clone=older
  on workstation 'git clone -q namesrv older && sed -i -E "s/namesrv:[0-9.]+/namesrv:1.7.9/" older/deploy/compose/compose.yaml'
  unchanged_by refuses "your clone has 1.7.9" "${all[@]}"
  did_not_print Building
  refuses "your clone has 1.7.9" --overwrite "${all[@]}"
  judge
  succeeds --force "${all[@]}"
  peer 10.0.0.3 version | contains -F 1.7.9 || die "--force has not downgraded"
  clone=namesrv
  succeeds "${all[@]}"
}

# simultaneous_runs lists the hosts in opposite orders. One run must win on all hosts.
simultaneous_runs() {
  local first=0 second=0
  cp -a "$described" "$workstation/rival"
  add_setting WINNER=first
  echo WINNER=second >>"$workstation/rival/cluster.env"
  on workstation "namesrv/deploy/compose/deploy --dir rival host3.lab 10.0.0.2 10.0.0.1" >"$LAB/rival-output" 2>&1 &
  deploy "${all[@]}" || first=$?
  wait $! || second=$?
  cat "$LAB/rival-output" >>"$LAB/output"
  [[ $first$second == 01 || $first$second == 10 ]] || die "the exit codes are $first and $second: $(<"$LAB/output")"
  printed "waiting for another run"
  printed "lacks this host's last change"
  if ((first == 0)); then judge WINNER=first; else judge WINNER=second; fi
  fetch
}

# generate SETTING... creates a directory as a CI job would, without history, ID or keepalived.conf.
generate() {
  rm -rf "$workstation/job"
  mkdir "$workstation/job"
  cp -R "$described"/{cluster.env,peer.secret,image.tar,image.source} "$workstation/job"
  printf '%s\n' "$@" >>"$workstation/job/cluster.env"
}

generated_directory() {
  local router_id
  router_id=$(router_id_of 10.0.0.1)
  generate JOB=1
  unchanged_by refuses "add --overwrite" --dir job "${all[@]}"
  generate JOB=1
  succeeds --overwrite --dir job "${all[@]}"
  generate JOB=1
  without_restart succeeds --dir job "${all[@]}"
  [[ $(router_id_of 10.0.0.1) == "$router_id" ]] || die "the VRRP ID has changed"
  judge JOB=1
  fetch
}

lost_directory() {
  local before secret
  secret=$(<"$described/peer.secret")
  rm -r "$described"
  on 10.0.0.3 'cd namesrv-peer && docker compose down && mv peer.secret ..' # only its volume has the secret
  before=$(containers 10.0.0.1 10.0.0.2)
  refuses "host3.lab: this host's peer has another secret" "${all[@]}"
  printed "scp -rp 10.0.0.1:namesrv-peer $described"

  fetch
  succeeds "${all[@]}"
  [[ $(containers 10.0.0.1 10.0.0.2) == "$before" ]] || die "the recovered directory has restarted a peer"
  on 10.0.0.3 namesrv-peer/namesrv kv get test key | contains kept || die "the data was lost"
  ! grep -qF "$secret" "$LAB/all-output" || die "deploy has printed the secret"
}

# rebuilt_cluster loses all hosts, and then moves to other ones as deploy advises.
rebuilt_cluster() {
  retire "${hosts[@]}"
  succeeds "${all[@]}"
  judge

  retire 10.0.0.{1..4}
  local hosts=(10.0.0.4 10.0.0.5 10.0.0.6)
  refuses "delete any cluster.id" "${hosts[@]}"
  rm "$described/cluster.id"
  sed -i 's/^PEERS=.*/PEERS=10.0.0.4:9875,10.0.0.5:9875,10.0.0.6:9875/' "$described/cluster.env"
  succeeds "${hosts[@]}"
  judge
}
