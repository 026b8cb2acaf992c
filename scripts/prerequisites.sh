# shellcheck shell=bash
# Finds and installs the programs that the stages of scripts/test need. Source this file after lib.sh.

# packages_of prints the Debian packages that provide a program.
packages_of() {
  case $1 in
    chromium | curl | fish | git | haproxy | iptables | jq | keepalived | openssl | shellcheck | strace | sudo | unzip)
      echo "$1"
      ;;
    docker) echo docker.io ca-certificates ;;
    docker-compose) echo docker-compose ;;
    gcc) echo gcc libc6-dev ;;
    ip) echo iproute2 ;;
    java) java_package ;;
    mkfs.ext4) echo e2fsprogs ;;
    mvn) echo maven ;;
    nginx) echo nginx ;; # only printed; need_nginx installs it
    npm) echo nodejs npm ;;
    prometheus) echo prometheus ;;
    promtool) echo "promtool (prometheus before Debian 13)" ;; # only printed; need_prometheus installs it
    sshd) echo openssh-server ;;
    systemd-analyze) echo systemd ;;
    *) die "no Debian package is known for $1" ;;
  esac
}

# without_optional prints the programs of a space-separated list that have no question mark.
without_optional() { tr ' ' '\n' <<<"$1" | sed '/?$/d'; }

# missing_prerequisites prints the programs of a space-separated list that are not installed, one per line.
missing_prerequisites() {
  local program
  for program in $(tr ' ' '\n' <<<"$1" | sort -u); do
    if [[ $program == docker-compose ]] && docker compose version >/dev/null 2>&1; then
      continue # the plugin replaces the standalone program
    fi
    have "$program" || echo "$program"
  done
}

# install_prerequisites installs the missing programs of a list if it can, and reports all that are still missing.
install_prerequisites() {
  local program packages=
  if can_install; then
    for program in $(missing_prerequisites "$1"); do
      if [[ $program == prometheus || $program == promtool ]]; then
        need_prometheus || true # reported below; installing its package would start a Prometheus server
      elif [[ $program == nginx ]]; then
        need_nginx || true # reported below
      else
        packages="$packages $(packages_of "$program")"
      fi
    done
    # shellcheck disable=SC2086 # one word per package
    [[ -z $packages ]] || apt_install $packages || true # reported below
  fi

  local missing
  missing=$(missing_prerequisites "$1")
  [[ -n $missing ]] || return 0
  say "These programs are missing, so the tests that need them will not run:"
  for program in $missing; do
    printf '  %-16s Debian: %s\n' "$program" "$(packages_of "$program")" >&2
  done
  say "Install them, or run this script as root on Debian."
}
