# shellcheck shell=bash
# Functions for the scripts in scripts/ and test/, which source this file from the root of the repository.

# say prints a message on standard error.
say() { printf '%s\n' "$*" >&2; }

# die prints an error and exits. The variable cause holds the error, for a trap on EXIT that prints much more.
die() {
  cause="${0##*/}: $*"
  say "$cause"
  exit 1
}

# not_run ends a test script that cannot run on this machine. scripts/test shows the reason in its summary.
not_run_code=77
not_run() {
  say "not run: $*"
  [[ -z ${NAMESRV_NOT_RUN:-} ]] || echo "$*" >>"$NAMESRV_NOT_RUN"
  exit "$not_run_code"
}

# contains is "grep -q" for the end of a pipe: it reads all input. Otherwise the writer could get SIGPIPE after a match,
# and pipefail would make the pipe fail.
contains() { grep -c "$@" >/dev/null; }

# have succeeds if a program is installed.
have() { command -v "$1" >/dev/null 2>&1; }

# section prints a title, runs a command, and prints how long it took. Do not use it in a condition such as "if" or "||":
# bash would then ignore errors inside the command. The variable section holds the title, for a trap on EXIT.
section() {
  local begin=$SECONDS
  section=$1
  shift
  say ""
  say "=== $section"
  "$@"
  say "=== $((SECONDS - begin)) s: $section"
}

# retry runs a command up to three times. Use it only for downloads.
retry() {
  local try
  for try in 1 2 3; do
    "$@" && return 0
    say "attempt $try of 3 failed: $*"
    sleep $((try * 2))
  done
  return 1
}

# can_install succeeds if this script can install packages: for root on Debian and similar systems.
can_install() { [[ $(id -u) == 0 ]] && have apt-get; }

apt_updated=
# apt_install installs Debian packages as root. For other users, it prints which packages are missing. On a new machine,
# Debian often installs updates in the background; apt_install waits until that has ended.
apt_install() {
  can_install || {
    say "install these Debian packages, or run this script as root: $*"
    return 1
  }
  if [[ -z $apt_updated ]]; then
    retry apt-get update -qq >&2 || return 1
    apt_updated=1
  fi
  DEBIAN_FRONTEND=noninteractive retry apt-get install -y -qq --no-install-recommends -o DPkg::Lock::Timeout=300 "$@" >&2
}

# apt_unpack extracts the files of a package into a folder. It does not install the package, because that would start its
# service.
apt_unpack() {
  local package=$1 into=$2
  can_install || {
    say "install this Debian package, or run this script as root: $package"
    return 1
  }
  if [[ -z $apt_updated ]]; then
    retry apt-get update -qq >&2 || return 1
    apt_updated=1
  fi
  mkdir -p "$into"
  (cd "$into" && retry apt-get download -qq -o APT::Sandbox::User=root "$package" >&2 && dpkg-deb -x "$package"_*.deb . && rm -f "$package"_*.deb)
}

# need_prometheus installs the programs prometheus and promtool, but no service.
need_prometheus() {
  local folder code=0
  have prometheus && have promtool && return
  folder=$(mktemp -d)
  # Debian 13 has a separate package for promtool.
  if apt_unpack prometheus "$folder" && { [[ -e $folder/usr/bin/promtool ]] || apt_unpack promtool "$folder"; }; then
    install -m 755 "$folder/usr/bin/prometheus" "$folder/usr/bin/promtool" /usr/local/bin/
  else
    code=1
  fi
  rm -rf "$folder"
  return "$code"
}

# need_nginx installs only the nginx binary, because installing its package would start a web server.
need_nginx() {
  local folder code=0
  have nginx && return
  folder=$(mktemp -d)
  apt_unpack nginx "$folder" && install -m 755 "$folder/usr/sbin/nginx" /usr/local/bin/ || code=1
  rm -rf "$folder"
  return "$code"
}

# need_java installs Java and Maven, which run the real RocketMQ programs.
need_java() {
  local packages=()
  have java || packages+=("$(java_package)")
  have mvn || packages+=(maven)
  ((${#packages[@]} == 0)) || apt_install "${packages[@]}"
}

# java_package prints the package of JDK 25, or that of the default JDK if the distribution has no JDK 25.
java_package() {
  if ! have apt-cache || apt-cache show openjdk-25-jdk-headless >/dev/null 2>&1; then
    echo openjdk-25-jdk-headless
  else
    echo default-jdk-headless
  fi
}

# alive succeeds if the process in a PID file runs the given program.
alive() {
  local pid
  pid=$(cat "$1" 2>/dev/null) || return 1
  [[ -n $pid && $(readlink "/proc/$pid/exe" 2>/dev/null || ps -o comm= -p "$pid" 2>/dev/null) == *"$2"* ]]
}

# goes_on succeeds if a process still runs. It does not count a zombie, which has exited but is still found by "kill
# -0".
goes_on() {
  local stat
  kill -0 "$1" 2>/dev/null || return 1
  [[ ! -e /proc/$1/stat ]] || { stat=$(cat "/proc/$1/stat" 2>/dev/null) && [[ ${stat##*) } != Z* ]]; }
}

# listens succeeds if a program accepts connections on a port of this machine.
listens() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# Seconds to wait after SIGTERM before SIGKILL. A peer needs up to 10 s to stop, and 30 s more with the setting
# enableShutdownGracefully.
stop_seconds=45

# stop_pid sends SIGTERM to the process in a PID file, and SIGKILL if the process does not exit in time.
stop_pid() {
  local pid end=$((SECONDS + stop_seconds))
  pid=$(cat "$1" 2>/dev/null) || return 0
  kill -TERM "$pid" 2>/dev/null || true
  while goes_on "$pid" && ((SECONDS < end)); do
    sleep 0.1
  done
  if goes_on "$pid"; then
    say "process $pid of $1 did not end within $stop_seconds s after SIGTERM: it is killed"
    kill -KILL "$pid" 2>/dev/null || true
  fi
  rm -f "$1"
}
