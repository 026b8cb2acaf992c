# shellcheck shell=bash
# Runs that are killed, and then repeated.
# shellcheck disable=SC2016 # the hosts expand the commands in single quotes

# interrupt_at TEXT kills deploy and its SSH connections when it has printed the text.
interrupt_at() {
  : >"$LAB/output"
  on workstation "setsid sh -c 'echo \$\$ >pid; exec namesrv/deploy/compose/deploy ${all[*]}'" >"$LAB/output" 2>&1 &
  local run=$!
  grep -qF "$1" <(timeout 900 tail -n +1 -s 0.01 -f --pid "$run" "$LAB/output") || printed "$1"
  on workstation 'kill -KILL -- -$(<pid)'
  ! wait "$run" || die "deploy was not interrupted"
}

first_deployment() {
  mkdir "$described"
  add_setting "$marker"
  interrupt_at "Building namesrv"
  interrupt_at "Updating root@10.0.0.2"
  succeeds "${all[@]}"
  printed "Clients: 10.0.0.50:9876"
  printed "host3.lab:9876"
  on 10.0.0.1 namesrv-peer/namesrv kv put test key kept

  local began=$SECONDS
  without_restart succeeds "${all[@]:2}"
  say "an unchanged run took $((SECONDS - began)) s"
}

interrupted_change() {
  printf '# my note\nPEER_CPUS=1.5\nNAMESRV_BACKUP_KEEP=9\nNAMESRV_BACKUP_KEEP=5' >>"$(directory_of 10.0.0.2)/.env"
  printf 'NAMESRV_BACKUP_KEEP=5\r\nPEER_CPUS=2\r\n' >>"$described/cluster.env"
  interrupt_at "10.0.0.1: starting the peer"
  # The first host finishes by itself. The second one is left as after a crash in the middle of its turn.
  await 120 on 10.0.0.1 test ! -e .namesrv-stage
  has_setting 10.0.0.1 NAMESRV_BACKUP_KEEP=5 || die "the first host has not finished"
  on 10.0.0.2 'cd namesrv-peer && systemctl stop keepalived && docker compose stop'
  succeeds "${all[@]}"
  printed "PEER_CPUS in this host's .env overrides"
  judge NAMESRV_BACKUP_KEEP=5
  has_setting 10.0.0.2 PEER_CPUS=1.5 || die "the operator's setting was overwritten"
  grep -qx "# my note" "$(directory_of 10.0.0.2)/.env" || die "the operator's comment was lost"
}

# lost_lock pauses a run, as if its workstation slept, while the first host's lock ends and another run takes it.
lost_lock() {
  add_setting LOST_LOCK=1
  : >"$LAB/output"
  # The shell must stay the parent, because nsenter stops when its own child does.
  on workstation "namesrv/deploy/compose/deploy ${all[*]} & echo \$! >pid; wait \$!" >"$LAB/output" 2>&1 &
  local run=$!
  await 60 grep -qF "Checking host3.lab" "$LAB/output"
  on workstation 'kill -STOP $(<pid)'
  on 10.0.0.1 'rm .namesrv-stage/.run-*'
  on workstation 'kill -CONT $(<pid)'
  ! wait "$run" || die "deploy has continued without its lock"
  printed "10.0.0.1: this run has lost its lock"
  ! has_setting 10.0.0.1 LOST_LOCK=1 || die "the host was changed"
  drop_setting LOST_LOCK
}

# interrupted_steps repeats each run at once, while the hosts may still be busy with the one that was killed.
interrupted_steps() {
  local step number=0
  for step in "Locking the hosts" "Surveying the hosts" "Checking root@10.0.0.2" "Updating root@10.0.0.2" \
    "host3.lab: starting the peer" "Waiting for a healthy cluster"; do
    add_setting "STEP=$((++number))"
    interrupt_at "$step"
    succeeds "${all[@]}"
    for host in "${hosts[@]}"; do
      has_setting "$host" "STEP=$number" || die "after an interruption at \"$step\", $host lacks the change"
    done
  done

  add_setting NAMESRV_CONTROLLER_LISTEN=10.0.0.99:9878
  interrupt_at "restoring the previous files"
  drop_setting NAMESRV_CONTROLLER_LISTEN
  succeeds "${all[@]}"
  judge "STEP=$number"
}
