# shellcheck shell=bash
# Reads the command line of "deploy" into the variables at the top of that script.

usage_error() {
  say "deploy: $*"
  say "usage: deploy [OPTION...] [USER@]HOST... (see deploy --help)"
  exit 2
}

parse_arguments() {
  while (($# > 0)); do
    case $1 in
      --dir=* | --floating-ip=* | --arch=*)
        set_option "${1%%=*}" "${1#*=}"
        ;;
      --dir | --floating-ip | --arch)
        set_option "$1" "${2:-}"
        shift
        ;;
      --dry-run | --prepare)
        if [[ $mode != deploy && $mode != "${1#--}" ]]; then
          usage_error "--dry-run checks the hosts, and --prepare contacts none: choose one"
        fi
        mode=${1#--}
        ;;
      --overwrite) override=${override:---overwrite} ;;
      --force) override=--force ;;
      -h | --help)
        sed -n '2,/^$/s/^# \{0,1\}//p' "$scripts/deploy"
        exit
        ;;
      -*) usage_error "unknown option $1" ;;
      *) add_host "$1" ;;
    esac
    shift
  done
  if ((${#hosts[@]} == 0)); then
    usage_error "list the hosts"
  fi
  if [[ $architecture && $mode != prepare ]]; then
    usage_error "--arch is only for --prepare: otherwise, the hosts report their architecture"
  fi
}

set_option() {
  local byte='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])'
  case $1 in
    --floating-ip)
      [[ $2 =~ ^($byte\.){3}$byte$ ]] || usage_error "--floating-ip needs an IPv4 address"
      floating_ip=$2
      ;;
    --arch)
      [[ $2 =~ ^[[:alnum:]_]+$ ]] || usage_error "--arch needs a CPU architecture, such as amd64 or arm64"
      architecture=$(docker_architecture "$2")
      ;;
    --dir)
      case $2 in
        '' | -*) usage_error "--dir needs a directory" ;;
        /*) dir=${2%/} ;;
        \~/*) dir=$HOME/${2#*/} ;; # the shell does not expand --dir=~/name
        *) dir=$PWD/${2%/} ;;
      esac
      ;;
  esac
}

# add_host accepts only characters that are safe in a remote command and in a file name.
add_host() {
  local name='[[:alnum:]_][[:alnum:]._-]*' host
  [[ $1 =~ ^($name@)?$name$ ]] || usage_error "$1 is not an IPv4 address or a DNS name"
  for host in ${hosts[@]+"${hosts[@]}"}; do # bash 3.2 takes an empty array for an unset one
    [[ ${host#*@} != "${1#*@}" ]] || usage_error "${1#*@} is listed twice"
  done
  hosts+=("$1")
}

# docker_architecture translates a name that "uname -m" prints.
docker_architecture() {
  case $1 in
    x86_64) echo amd64 ;;
    aarch64) echo arm64 ;;
    armv7l) echo arm ;;
    *) echo "$1" ;;
  esac
}
