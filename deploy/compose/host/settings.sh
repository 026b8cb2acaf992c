# shellcheck shell=bash
# Writes the new .env, and lets Compose say what it means. No function here parses a value itself.
#
# .env has the lines of cluster.env, followed by this host's own lines. .env.shared repeats the first part, so that the
# next run can tell them apart.

# write_env also writes .settings: the peer's environment with the new files, as lines of the form NAME=VALUE.
write_env() {
  local sum
  shared_lines 0 >.env
  # This leaves out a Compose override, which may need the host's own lines.
  COMPOSE_FILE=compose.yaml resolve_settings >.settings.shared ||
    die "Compose cannot read the settings: correct cluster.env"
  shared_lines "$(bootstrap_expect)" >.env.shared
  own_lines >.env.own
  sum=$(digest)
  {
    cat .env.shared
    echo "PEER_DIGEST=$sum"
    cat .env.own
  } >.env
  resolve_settings >.settings || die "Compose cannot read this host's own settings: correct .env or the override in $live"
}

# resolve_settings prints the environment that Compose would give the peer, with the files in the current directory.
resolve_settings() {
  docker compose config --format json namesrv |
    sed -n '/"environment": {$/,/^ *}/s/^ *"\([^"]*\)": "\(.*\)",\?$/\1=\2/p'
}

without_comments() { sed '/^[[:space:]]*\(#.*\)\?$/d'; }

# shared_lines BOOTSTRAP_EXPECT
shared_lines() {
  echo "# From cluster.env. This host's own lines follow, and take precedence."
  echo "PEER_HOST=$address"
  echo "NAMESRV_BOOTSTRAP_EXPECT=$1"
  contents cluster.env | without_comments
}

# bootstrap_expect prints the number of initial peers if this host is one of them. Any other waits to be added.
bootstrap_expect() {
  local peers
  peers=$(setting PEERS .settings.shared | tr -d ' ')
  if [[ ,$peers, == *,"$address"[:,]* ]]; then
    tr , '\n' <<<"$peers" | grep -c .
  else
    echo 0
  fi
}

# own_lines prints the lines of the present .env that come from no cluster.env, neither the old nor the new one.
own_lines() {
  contents "$live/.env" | without_overridden_lines |
    grep -vxF -f .env.shared -f <(contents "$live/.env.shared") | sed '/^PEER_DIGEST=/d' || true
}

# without_overridden_lines keeps only the last line of each name. Otherwise, dropping that line would revive an earlier one.
without_overridden_lines() {
  tac | awk '
    { name = $0; sub(/^[ \t]*(export[ \t]+)?/, "", name) }
    name !~ /^[A-Za-z_][A-Za-z0-9_]*[ \t]*=/ { print; next }
    { sub(/[ \t]*=.*/, "", name) }
    !seen[name]++
  ' | tac
}

# digest covers everything that the peer reads at startup. It becomes part of the container's environment, which then
# shows whether the peer runs with these files.
digest() {
  {
    cat .env.shared .env.own | without_comments
    find . -type f \( -path ./image.tar -o -path ./compose.yaml -o -path './config/*' \) -printf '%P\0' |
      xargs -0 sha256sum | LC_ALL=C sort
  } | sha256sum | cut -c 1-16
}

# running_settings prints the environment of the running peer, or nothing.
running_settings() {
  local id
  id=$(running_container)
  if [[ $id ]]; then
    docker inspect -f '{{join .Config.Env "\n"}}' "$id"
  fi
}

is_up_to_date() { [[ $(setting PEER_DIGEST <(running_settings)) == "$(setting PEER_DIGEST)" ]]; }

# setting NAME [FILE] prints a value from .settings, or from a file of the same form.
setting() { sed -n "s/^$1=//p" "${2:-.settings}"; }

# client_port FILE and admin_port FILE
client_port() { port_in "$(setting NAMESRV_LISTEN "$1")" 9876; }
admin_port() { port_in "$(setting NAMESRV_ADMIN_LISTEN "$1")" 9874; }

# port_in ADDRESS DEFAULT
port_in() {
  local port=${1##*:}
  echo "${port:-$2}"
}

# differing_names FILE FILE prints the names of the settings that differ. It prints no value, which may be a secret.
differing_names() { sort "$1" "$2" | uniq -u | sed 's/=.*//; /^PEER_DIGEST$/d' | sort -u; }
