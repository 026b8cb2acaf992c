# shellcheck shell=bash
# Runs deploy in the lab, and judges the hosts afterwards.
# shellcheck disable=SC2016 # the hosts expand the commands in single quotes

lab=$PWD/test/lab/engines.sh
hosts=(10.0.0.1 10.0.0.2 10.0.0.3)
all=(--floating-ip 10.0.0.50 10.0.0.1 root@10.0.0.2 host3.lab)
workstation=$LAB/workstation/home
described=$workstation/namesrv-peer
clone=namesrv
marker=NAMESRV_BACKUP_INTERVAL=5h # a setting of the first deployment that must stay in force

on() { "$lab" on "$@"; }
directory_of() { echo "$LAB/$1/home/namesrv-peer"; }
deploy() { on workstation "$clone/deploy/compose/deploy ${*@Q}" 2>&1 | tee -a "$LAB/all-output" >"$LAB/output"; }
succeeds() { deploy "$@" || die "deploy $* failed: $(<"$LAB/output")"; }
printed() { grep -qF -- "$1" "$LAB/output" || die "deploy did not print \"$1\": $(<"$LAB/output")"; }
did_not_print() { ! grep -qF -- "$1" "$LAB/output" || die "deploy printed \"$1\": $(<"$LAB/output")"; }
containers() { for host in "${@:-${hosts[@]}}"; do on "$host" docker ps -q; done; }
keepalived_pids() { for host in "${hosts[@]}"; do on "$host" cat /run/keepalived.pid; done; }
has_setting() { on "$1" 'docker inspect $(docker ps -q)' | contains -F "\"$2\""; }
peer() { on "$1" "docker exec namesrv-peer-namesrv-1 namesrv ${*:2}"; }

# refuses TEXT ARGUMENT... expects a failure that prints the text.
refuses() {
  ! deploy "${@:2}" || die "deploy ${*:2} succeeded: $(<"$LAB/output")"
  printed "$1"
  say "ok: $1"
}

# replace_program HOST PROGRAM SCRIPT makes a program run a script first, or removes it if the script is empty. It prints
# the paths to unmount.
replace_program() {
  local path paths original=$LAB/original-$2 replacement=$LAB/replacement-$2
  mapfile -t paths < <(on "$1" "PATH=\$PATH:/usr/sbin; realpath \$(type -aP $2)" | awk '!seen[$0]++')
  cp "${paths[0]}" "$original"
  printf '#!/bin/sh\n%s\nexec %s "$@"\n' "$3" "$original" >"$replacement"
  chmod "$([[ $3 ]] && echo 755 || echo 644)" "$replacement"
  for path in "${paths[@]}"; do on "$1" "mount --bind $replacement $path"; done
  echo "${paths[*]}"
}

# files_and_images HOST... prints what a host must still have after a rollback.
files_and_images() {
  local host
  for host; do
    on "$host" 'ls -A | grep namesrv || true
      find namesrv-peer /etc/keepalived -type f -exec sha256sum {} + 2>/dev/null | sort || true
      docker images --format "{{.Repository}}:{{.Tag}} {{.ID}}" | sort
      docker volume ls -q'
  done
}

# fingerprint prints what a refused run must not change on any of the six hosts.
fingerprint() {
  files_and_images 10.0.0.{1..6}
  for host in 10.0.0.{1..6}; do
    on "$host" 'docker ps -aq; cat /run/keepalived.pid 2>/dev/null || true'
  done
}

# unchanged_by COMMAND... requires that a command leaves every host as it was.
unchanged_by() {
  fingerprint >"$LAB/before"
  "$@"
  fingerprint | diff "$LAB/before" - || die "$* has changed a host"
}

# without_restart COMMAND...
without_restart() {
  local before
  before=$(containers && keepalived_pids)
  "$@"
  [[ $(containers && keepalived_pids) == "$before" ]] || die "$* has restarted something"
}

# holders ADDRESS prints the hosts that have a floating IP.
holders() {
  for host in 10.0.0.{1..6}; do
    [[ -z $(on "$host" "ip -o address show to $1") ]] || echo "$host"
  done
}

# answers_on_one_host ADDRESS PORT
answers_on_one_host() {
  [[ $(holders "$1" | wc -l) == 1 ]] && "$lab" run timeout 3 bash -c ": </dev/tcp/$1/$2"
}

# judge [SETTING...] requires that the peers are healthy and survive a restart with their files, that the floating IP
# answers on exactly one host, and that the first and the given settings are in force.
judge() {
  local host setting
  for host in "${hosts[@]}"; do
    await 60 peer "$host" cluster health || die "$host is not healthy"
    on "$host" 'cd namesrv-peer && docker compose --progress quiet up -d --force-recreate'
    await 60 peer "$host" cluster health || die "the peer on $host does not survive a restart"
    on "$host" systemctl is-active --quiet keepalived || die "keepalived does not run on $host"
    for setting in "$marker" "$@"; do
      has_setting "$host" "$setting" || die "$host lacks $setting"
    done
  done
  await 30 answers_on_one_host 10.0.0.50 "${client_port:-9876}" || die "10.0.0.50 is on: $(holders 10.0.0.50)"
}

# add_setting LINE and drop_setting NAME edit the workstation's cluster.env.
add_setting() { echo "$1" >>"$described/cluster.env"; }
drop_setting() { sed -i "/$1/d" "$described/cluster.env"; }

# fetch replaces the workstation's directory, as deploy advises.
fetch() { on workstation 'rm -rf namesrv-peer && scp -rp 10.0.0.1:namesrv-peer ~'; }
