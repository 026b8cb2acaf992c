# shellcheck shell=bash
# Shared by the scripts in this directory. They run in the staging directory (see lock.sh), which has the new files.

PATH=$PATH:/usr/sbin:/sbin
staged_image=localhost/namesrv:staged # the name of the image in image.tar

# begin DIRECTORY ADDRESS sets the two variables that all functions use, and enters the staging directory.
begin() {
  live=$(realpath -ms "$1") # the peer's directory; only host/apply changes it
  address=$2                # at which the other peers reach this host
  trap '' HUP PIPE          # finish even if the SSH connection breaks
  cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit
  exec 9<.
  flock 9 # keeps the staging directory until this script has ended
}

say() { printf '%s: %s\n' "$address" "$*" >&2 || true; }

die() {
  say "$@"
  exit 1
}

have() { [[ -x $(command -v "$1") ]]; }

# contents FILE prints a file without a byte order mark and carriage returns. The file need not exist.
contents() {
  if [[ -e $1 ]]; then
    awk '{ sub(/^\357\273\277/, ""); sub(/\r$/, ""); print }' "$1"
  fi
}

check_programs() {
  have docker || die "Docker is missing: install Docker Engine"
  docker version >/dev/null || die "cannot use Docker: start it, and add $(id -un) to the group docker"
  check_compose
  if ! have ip || ! have ss; then
    die "ip or ss is missing: install iproute2"
  fi
}

# check_compose refuses the versions that print their configuration in a layout that resolve_settings cannot read.
check_compose() {
  local version remedy="install Docker Compose 2.26 or later"
  version=$(docker compose --progress quiet version --short 2>/dev/null) || die "$remedy"
  if [[ ${version#v} == 2.2[2-5].* ]]; then
    die "Docker Compose $version is not supported: $remedy"
  fi
}

# is_own_address NAME succeeds if a name or address leads to one of this host's interfaces, other than loopback.
is_own_address() {
  local ip
  for ip in $(getent ahostsv4 "$1" | cut -d ' ' -f 1); do
    if [[ $ip != 127.* && $(ip -o address show to "$ip") ]]; then
      return 0
    fi
  done
  return 1
}

# create_backup_volume PROJECT creates the external volume of compose.yaml, or leaves an existing one as it is.
create_backup_volume() { docker volume create "$1_backups" >/dev/null; }

# live_compose runs Compose with the peer's present files.
live_compose() { (cd "$live" && docker compose --progress quiet "$@"); }

# container [OPTION...] prints the ID of the peer's container, if there is one. The options are for "docker ps".
container() {
  docker ps -aq -f label=com.docker.compose.project=namesrv-peer -f label=com.docker.compose.service=namesrv \
    -f label=com.docker.compose.oneoff=False "$@"
}

running_container() { container -f status=running; }

has_image() { docker image inspect "$1" >/dev/null 2>&1; }

# release prints the version that the new files belong to, even if PEER_IMAGE selects another image.
release() { sed -n 's|.*localhost/namesrv:\([^}]*\)}.*|\1|p' compose.yaml; }

# new_image prints the name under which this host has the image of the new files, before host/apply has renamed it.
new_image() {
  local image
  image=$(docker compose -f compose.yaml config --images namesrv) # an override could add the images of dependencies
  if [[ $image == "localhost/namesrv:$(release)" ]]; then
    image=$staged_image
  fi
  echo "$image"
}
