# shellcheck shell=bash
# Everything that "deploy" does over SSH: it locks the hosts, copies files into their staging directories, and runs the
# scripts of host/ there.

stage=.namesrv-stage # in the home directory; see host/lock.sh
run_id=$$-$RANDOM

# An alias for interactive use may set RequestTTY, which would corrupt binary data, or RemoteCommand, with which ssh
# refuses any other command.
noninteractive=(-T -o RemoteCommand=none)

# login HOST COMMANDS runs commands with sh, whatever the login shell is. So that any shell passes them on unchanged,
# they must be one line without single quotes, backslashes or exclamation marks.
login() {
  ssh "${noninteractive[@]}" -o ConnectTimeout=10 -o ServerAliveInterval=10 -o LogLevel=ERROR -- "$1" "sh -c 'cd; $2'"
}

# ssh_command HOST prints the beginning of a command that the operator can paste to run something on a host.
ssh_command() {
  if ssh -G -- "$1" 2>/dev/null | grep -E '^(remotecommand |requesttty (true|yes|force)$)' >/dev/null; then
    echo "ssh ${noninteractive[*]} $1"
  else
    echo "ssh $1"
  fi
}

# on HOST COMMANDS is like login, but drops whatever the login prints first, such as a banner.
on() {
  login "$1" "echo; echo namesrv-output; $2" | sed '1,/^namesrv-output$/d'
}

# with_lock HOST COMMANDS is like on, but fails if this run has lost the host's lock, for example during a long sleep.
with_lock() {
  on "$1" "test -e $stage/.run-$run_id || { echo $1: this run has lost its lock >&2; exit 1; }; $2"
}

# run_script HOST "NAME ARGUMENT..." runs a script of host/.
run_script() { with_lock "$1" "bash $stage/host/$2" </dev/null; }

# on_peer HOST "ARGUMENT..." runs a namesrv command in the peer's container.
on_peer() { on "$1" "cd namesrv-peer && docker compose exec -T namesrv namesrv $2" </dev/null; }

# send HOST DIRECTORY NAME copies a file or directory into the staging directory.
send() {
  COPYFILE_DISABLE=1 tar -c --no-xattrs -f - -C "$2" "$3" | with_lock "$1" "tar -xmof - -C $stage" ||
    die "cannot copy files to $1. Nothing was changed. Fix the cause and repeat this command"
}

send_draft() {
  local host
  for host in "${hosts[@]}"; do
    send "$host" "$draft" .
  done
}

send_image() {
  local host
  for host in "${hosts[@]}"; do
    send "$host" "$draft" image.tar
  done
}

# lock_hosts keeps other runs away until this one ends. All runs lock in the same order, so that none waits for another
# that waits for it.
lock_hosts() {
  local host name
  say "Locking the hosts"
  for name in $(printf '%s\n' "${hosts[@]#*@}" | sort); do
    for host in "${hosts[@]}"; do
      if [[ ${host#*@} == "$name" ]]; then
        lock_host "$host"
      fi
    done
  done
}

# lock_host starts an SSH session in the background, and waits until it holds the lock.
lock_host() {
  local output=$work/$1.lock
  : >"$output"
  lock_session_input | login "$1" "exec bash -s" >"$output" &
  until grep -qx namesrv-locked "$output"; do
    if ! kill -0 $! 2>/dev/null && ! grep -qx namesrv-locked "$output"; then
      explain_failed_lock "$1" "$output"
    fi
    sleep 0.1
  done
}

explain_failed_lock() {
  if grep -qx namesrv-connected "$2"; then
    die "cannot lock $1. Nothing was changed. Fix the cause and repeat this command"
  fi
  die "cannot log in to $1: make \"ssh $1\" work with a key. Leave out a host that is lost for good"
}

# lock_session_input prints the session's script, and then a sign of life for as long as this run lasts. It ends when
# the session does, because echo then fails.
lock_session_input() {
  cat "$scripts/host/lock.sh"
  echo "hold_lock_for_deploy $run_id"
  while [[ -d $work ]] && kill -0 $$ 2>/dev/null && echo 2>/dev/null; do
    sleep 0.2
  done
}

# survey_hosts collects the facts that host/survey prints.
survey_hosts() {
  local host ssh_hostname
  say "Surveying the hosts"
  for host in "${hosts[@]}"; do
    ssh_hostname=$(ssh -G -- "$host" 2>/dev/null | sed -n 's/^hostname \([[:alnum:]._-]*\)$/\1/p')
    send "$host" "$scripts" host
    run_script "$host" "survey namesrv-peer ${host#*@} $ssh_hostname" >"$work/$host.facts" ||
      die "nothing was changed. Fix the cause and repeat this command"
    compare_with_earlier_hosts "$host"
  done
}

compare_with_earlier_hosts() {
  local own first=${hosts[0]}
  own=$(fact "$1" architecture)
  if [[ $own != "$(fact "$first" architecture)" ]]; then
    die "$1 has the CPU architecture $own, and $first has $(fact "$first" architecture): use hosts of one kind"
  fi
}

# values_in FILE KEY prints the values of the lines "KEY VALUE" in a file, which need not exist.
values_in() {
  if [[ -e $1 ]]; then
    sed -n "s/^$2 //p" "$1"
  fi
}

# fact HOST KEY prints a result of the survey. With --prepare, there are none.
fact() { values_in "$work/$1.facts" "$2"; }

# all_facts KEY prints a fact of every host that has it.
all_facts() {
  local host
  for host in "${hosts[@]}"; do
    fact "$host" "$1"
  done
}

# address_of HOST prints the address at which the other peers reach a host. It differs from HOST for an SSH alias.
address_of() {
  local address
  address=$(fact "$1" address)
  echo "${address:-${1#*@}}"
}

all_addresses() {
  local host
  for host in "${hosts[@]}"; do
    address_of "$host"
  done
}
