# shellcheck shell=bash
# Checks and installs keepalived's configuration. Without a keepalived.conf among the new files, keepalived is left alone.

installed_conf=/etc/keepalived/keepalived.conf

has_floating_ip() { [[ -e keepalived.conf ]]; }

as_root() {
  if have sudo; then
    sudo "$@"
  else
    "$@" # root may have no sudo
  fi
}

# keepalived_service closes the descriptors of the locks, which a daemon must not inherit.
keepalived_service() { as_root systemctl "$@" keepalived 8<&- 9<&-; }

# installed_router_id prints the VRRP ID with which this host has a floating IP of namesrv already, if it does.
installed_router_id() {
  { cat $installed_conf || sudo -n cat $installed_conf || true; } 2>/dev/null |
    sed -n '/^ *vrrp_instance namesrv/,$s/^ *virtual_router_id \([0-9]*\).*/\1/p' | sed -n 1p
}

# prepare_floating_ip checks the host, and writes its version of the file to .keepalived.wanted.
prepare_floating_ip() {
  local floating_ip route interface own_ip
  check_keepalived_can_run
  floating_ip=$(contents keepalived.conf | sed -n 's/^[$]FLOATING_IP=\([0-9.]*\).*/\1/p')
  route=$(ip -o route show match "$floating_ip" scope link | sed -n 's/^[0-9].* dev \([^ ]*\) .*src /\1 /p')
  read -r interface own_ip _ <<<"$route"
  if [[ -z $interface || $floating_ip == "$own_ip" ]]; then
    die "the floating IP $floating_ip must be an unused address in this host's subnet: choose another"
  fi
  contents keepalived.conf | for_this_host "$interface" "$own_ip" >.keepalived.wanted
  if ! may_replace_installed_conf "$interface" "$own_ip"; then
    die "$installed_conf is not from this directory. If it is only for this cluster, copy it to the workstation's" \
      "directory, with all hosts in any unicast_peer block. If it is unused, move it away." \
      "Otherwise, deploy without a floating IP, and merge the files yourself"
  fi
}

check_keepalived_can_run() {
  if ! have keepalived || ! have curl; then
    die "the floating IP needs keepalived and curl: install them"
  fi
  as_root test -w /etc || die "keepalived needs root: allow $(id -un) to use sudo without a password"
  if [[ $(getenforce 2>/dev/null) == Enforcing && $(getsebool keepalived_connect_any) != *on ]]; then
    die "SELinux blocks keepalived's checks: run sudo setsebool -P keepalived_connect_any 1"
  fi
}

# for_this_host INTERFACE OWN_IP fills in a keepalived.conf, and takes this host out of any unicast_peer block.
for_this_host() {
  local scheme=http
  if [[ $(setting NAMESRV_ADMIN_CERT) ]]; then
    scheme=https
  fi
  sed -e "/^[\$]INTERFACE=/s/=.*/=$1/" \
    -e "/^[\$]CLIENT_PORT=/s/=.*/=$(client_port .settings)/" \
    -e "/^[\$]PEER=/s|=.*|=$scheme://127.0.0.1:$(admin_port .settings)|" \
    -e "/^ *$2 *\$/d"
}

present_conf() { as_root cat $installed_conf 2>/dev/null || true; }

# may_replace_installed_conf INTERFACE OWN_IP accepts no file, the one that the last run installed, and an equivalent one.
may_replace_installed_conf() {
  local present
  present=$(present_conf)
  [[ -z $present ]] ||
    [[ $present == "$(contents "$live/.keepalived.installed")" ]] ||
    [[ $(for_this_host "$@" <<<"$present") == "$(<.keepalived.wanted)" ]]
}

# leave_floating_ip moves the address to another host before the peer stops.
leave_floating_ip() {
  if has_floating_ip; then
    keepalived_service stop
  fi
}

# resume_floating_ip starts keepalived again with its previous configuration, if the last run had installed one.
resume_floating_ip() {
  if has_floating_ip && [[ $(present_conf) ]]; then
    keepalived_service start
  fi
}

install_floating_ip() {
  if ! has_floating_ip; then
    rm -f "$live/keepalived.conf" # so that it does not return with a fetched directory
    return
  fi
  if [[ $(present_conf) != "$(<.keepalived.wanted)" ]]; then
    say "installing $installed_conf"
    keepalived_service stop
    as_root install -D -m 644 /dev/stdin $installed_conf <.keepalived.wanted
  fi
  cp .keepalived.wanted "$live/.keepalived.installed"
  keepalived_service enable --now
}
