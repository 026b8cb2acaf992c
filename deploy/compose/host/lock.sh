# shellcheck shell=bash
# Lets one run at a time work on a host. The run gets an empty staging directory for the new files, which disappears
# with the lock. The kernel releases the lock when its process ends, so an interrupted run blocks nobody.
#
# "deploy" sends this file over SSH before any other, so it must not depend on them.

stage=~/.namesrv-stage # beside ~/namesrv-peer, so that relative paths in a Compose override work in both
lock_timeout=600       # seconds

# lock_host holds the lock until this shell exits.
lock_host() {
  if ! command -v flock >/dev/null; then
    echo "$(uname -n): flock is missing: install util-linux" >&2
    exit 1
  fi
  trap '' HUP PIPE # clean up even if the SSH connection breaks
  exec 8</run      # a directory that exists already, and is the same for all users
  if ! flock -w 2 8; then
    echo "$(uname -n): waiting for another run of deploy or up to finish" >&2
    if ! flock -w $lock_timeout 8; then
      echo "$(uname -n): that run is still going on after $lock_timeout s" >&2
      exit 1
    fi
  fi
  trap clean_up EXIT
  clean_up # after a power failure
  mkdir -m 700 "$stage" || exit
}

# clean_up first waits for host/check and host/apply, which lock the staging directory, and outlive a broken connection.
clean_up() {
  if [[ -d $stage ]]; then
    flock "$stage" rm -rf "$stage"
    docker rmi localhost/namesrv:staged localhost/namesrv:previous >/dev/null 2>&1 || true
  fi
}

# hold_lock_for_deploy RUN holds the lock until standard input ends, or stays silent because the workstation has vanished.
# If that workstation returns, the file with the name of its run tells it whether it still has the lock.
hold_lock_for_deploy() {
  printf '\nnamesrv-connected\n'
  lock_host
  touch "$stage/.run-$1" || exit
  echo namesrv-locked
  while read -r -t 60 _; do :; done
  exit
}
