#!/usr/bin/env bash
# Hosts with separate Docker engines, in a network without a route to the outside. See README.md.
#
#   export LAB=$(mktemp -d)          each lab has its own directory, so several can run at once
#   engines.sh up [HOSTS]            boots the workstation and four hosts, 10.0.0.1 to 10.0.0.4
#   engines.sh on HOST 'COMMANDS'    runs shell commands in the host's home directory, and stops at the first error
#   engines.sh as-user HOST 'COMMANDS'   the same as the user "deployer", who has Docker, sudo and another home directory
#   engines.sh run COMMAND...        runs a program outside the engines, at 10.0.0.200: a broker, a client or curl
#   engines.sh unplug HOST           takes the host's link down and kills all its processes
#   engines.sh boot HOST             starts an unplugged host again, or a new one
#   engines.sh erase HOST            unplugs the host and deletes its disk
#   engines.sh down                  stops everything and deletes $LAB
#
# HOST is an address or "workstation". The workstation has a clone of the last commit in ~/namesrv, and a stand-in for
# the Go image. All machines can log in to each other with SSH, also by the names host1.lab to host9.lab. Each
# has its own home directory, $LAB/HOST/home, and its own /etc/keepalived. All other paths are those of this machine, so
# do not write to them.
set -euo pipefail
shopt -s inherit_errexit
. "$(dirname "$0")/lib.sh"
REPO=${SELF%/test/lab/*}
. "$REPO/scripts/lib.sh"
. "$REPO/test/lab/engine.sh"
. "$REPO/test/lab/current-engine.sh"
. "$REPO/test/lab/go-image.sh"

user_id=2000 # of "deployer", and of the group that may use Docker

up() {
  local n clone
  need_boxes
  cd "$REPO"
  current_engine_programs
  mkdir "$LAB/stand-ins" && cp test/lab/stand-ins/* "$LAB/stand-ins"
  save_environment
  share_with_user
  configure_ssh
  start_box hub _hub
  for n in $(seq "${1:-4}"); do boot "10.0.0.$n"; done
  boot workstation
  for clone in "$LAB"/workstation/{home,user}/namesrv; do
    git clone -q . "$clone"
    git -C "$clone" branch under-test # for tests that check out the previous release
  done
  chown -R "$user_id:$user_id" "$LAB/workstation/user"
  cd "$LAB/workstation/home/namesrv"
  go_image_files "$LAB/go-image" | on workstation "docker import -c 'ENV $GO_IMAGE_ENV' - golang:1.27" >/dev/null
}

# save_environment records the variables of all commands on the hosts.
save_environment() {
  local files
  files=$(ulimit -Hn) # an engine that itself runs in a container cannot raise this limit
  {
    echo "LAB=$LAB"
    echo "PATH=$LAB/stand-ins:$PATH"
    echo "DOCKER_CONFIG=${DOCKER_CONFIG:-}"
    [[ $files == unlimited ]] || ((files >= 65536)) || echo "PEER_NOFILE=$files"
  } >"$LAB/environment"
}

# share_with_user gives "deployer" sudo, and copies of Docker's client programs, which may be in root's home directory.
share_with_user() {
  local plugin
  chmod 755 "$LAB"
  echo "deployer ALL=(ALL) NOPASSWD: ALL" | install -m 440 /dev/stdin "$LAB/sudoers"
  mkdir -p "$LAB/client/cli-plugins"
  cp -L "$(command -v docker)" "$LAB/client"
  for plugin in buildx compose; do
    cp -L "$(docker info -f "{{range .ClientInfo.Plugins}}{{if eq .Name \"$plugin\"}}{{.Path}}{{end}}{{end}}" 2>/dev/null)" \
      "$LAB/client/cli-plugins"
  done
  sed -e "s|^PATH=[^:]*|&:$LAB/client|" -e /^DOCKER_CONFIG=/d "$LAB/environment" >"$LAB/user-environment"
}

# configure_ssh creates the files that replace /etc/ssh and /etc/hosts in the boxes, with keys for this lab only.
configure_ssh() {
  local n
  mkdir "$LAB/ssh"
  ssh-keygen -q -t ed25519 -N '' -f "$LAB/ssh/host_key"
  ssh-keygen -q -t ed25519 -N '' -f "$LAB/ssh/root_key"
  install -m 600 -o $user_id "$LAB/ssh/root_key" "$LAB/ssh/deployer_key"
  echo "* $(<"$LAB/ssh/host_key.pub")" >"$LAB/ssh/ssh_known_hosts"
  echo "IdentityFile /etc/ssh/%u_key" >"$LAB/ssh/ssh_config"
  cat >"$LAB/ssh/sshd_config" <<EOF
HostKey /etc/ssh/host_key
AuthorizedKeysFile /etc/ssh/root_key.pub
AuthenticationMethods publickey
StrictModes no
Subsystem sftp internal-sftp
SetEnv $(sed 's/.*/"&"/' "$LAB/environment" | tr '\n' ' ')
Match User deployer
SetEnv $(sed 's/.*/"&"/' "$LAB/user-environment" | tr '\n' ' ')
EOF
  {
    echo "127.0.0.1 localhost"
    echo "10.0.0.100 workstation.lab workstation"
    for n in {1..9}; do echo "10.0.0.$n host$n.lab host$n"; done
  } >"$LAB/hosts"
}

_hub() { bridge 10.0.0.200 && sleep inf; }

boot() {
  [[ ! -e $LAB/$1/pid ]] || die "$1 is already running"
  mkdir -p "$LAB/$1"/{home,keepalived,user/.docker}
  ln -sfT "$LAB/client/cli-plugins" "$LAB/$1/user/.docker/cli-plugins"
  chown "$user_id:$user_id" "$LAB/$1"/user{,/.docker}
  PATH=$(sed -n 's/^PATH=//p' "$LAB/environment") start_box "$1" _host "$1"
  plug "$1" "${1/workstation/10.0.0.100}"
  await 120 on "$1" 'docker info' || { tail "$LAB/$1/log" >&2 && return 1; }
}

# _host runs sshd, keepalived if it is enabled, and the engine, whose socket is in the box's private /run. The shell
# remains PID 1 to reap orphans.
_host() {
  hostname "${1/10.0.0./host}"
  export HOME=$LAB/$1/home
  mount_own_settings "$1"
  await 30 ip route get 10.0.0.200
  mkdir -m 755 /run/sshd && /usr/sbin/sshd -E "$LAB/$1/sshd.log"
  ! systemctl is-enabled --quiet keepalived || systemctl start keepalived
  echo '{"features": {"containerd-snapshotter": true}}' >/run/daemon.json
  dockerd --config-file /run/daemon.json --data-root "$LAB/$1/data" --group $user_id &
  wait
}

# mount_own_settings hides files of this machine from the box. ssh and sshd take the home directory from /etc/passwd.
mount_own_settings() {
  {
    echo "root:x:0:0:root:$HOME:/bin/bash"
    echo "deployer:x:$user_id:$user_id::$LAB/$1/user:/bin/bash"
    grep -v ^root: /etc/passwd
  } >/run/passwd
  mount --bind /run/passwd /etc/passwd
  printf '%s:*:::::::\n' root deployer >/run/shadow # no password, but not locked, which sshd would refuse
  mount --bind /run/shadow /etc/shadow
  [[ ! -e /etc/sudoers ]] || mount --bind "$LAB/sudoers" /etc/sudoers
  mount --bind "$LAB/hosts" /etc/hosts
  mount --bind "$LAB/ssh" /etc/ssh
  [[ ! -d /etc/keepalived ]] || mount --bind "$LAB/$1/keepalived" /etc/keepalived
}

on() {
  local variables
  [[ -e $LAB/$1/pid ]] || die "$1 is not running"
  mapfile -t variables <"$LAB/environment"
  (cd "$LAB/$1/home" && inside "$1" env -i "${variables[@]}" HOME="$PWD" bash -e -o pipefail -c "${*:2}")
}

as-user() {
  local variables user=(setpriv --reuid "$user_id" --regid "$user_id" --clear-groups)
  mapfile -t variables <"$LAB/user-environment"
  (cd "$LAB/$1/user" && inside "$1" "${user[@]}" env -i "${variables[@]}" HOME="$PWD" bash -e -o pipefail -c "${*:2}")
}

# run enters only the network of the hub, so that the program can itself call this script.
run() { nsenter -t "$(<"$LAB/hub/pid")" --net "$@"; }

# unplug removes the link first, so that the other hosts see silence instead of closed connections.
unplug() {
  [[ -e $LAB/$1/pid ]] || return 0
  run ip link delete "$1"
  stop_box "$1"
}

erase() { unplug "$1" && rm -rf "${LAB:?}/${1:?}"; }

down() {
  local box
  [[ -d $LAB/stand-ins ]] || return 0 # not our directory
  for box in "$LAB"/10.0.0.* workstation hub; do stop_box "${box##*/}"; done
  rm -rf "$LAB"
}

"${@:?see the top of this script}"
