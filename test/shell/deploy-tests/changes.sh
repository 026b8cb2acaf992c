# shellcheck shell=bash
# Changes that are wrong, or that deploy must read as Compose does.
# shellcheck disable=SC2016 # the hosts expand the commands in single quotes

dry_run() {
  add_setting NAMESRV_TEST_PASSWORD=swordfish
  echo "ops 0123456789abcdef0123456789abcdef" >"$described/access.keys"
  local before
  before=$(cd "$described" && find . -type f -exec sha256sum {} +)
  unchanged_by succeeds --dry-run "${all[@]}"
  printed "10.0.0.1: changes: the settings NAMESRV_TEST_PASSWORD"
  printed "the files access.keys"
  printed "the peer needs a restart"
  did_not_print swordfish
  did_not_print 0123456789abcdef
  [[ $(cd "$described" && find . -type f -exec sha256sum {} +) == "$before" ]] || die "the directory has changed"

  drop_setting NAMESRV_TEST_PASSWORD
  without_restart succeeds "${all[@]}"
  did_not_print WARN
  echo "ops fedcba9876543210fedcba9876543210" >"$described/access.keys"
  unchanged_by refuses "nothing was changed" "${all[@]}" # a changed key locks its users out
  echo "ops 0123456789abcdef0123456789abcdef" >"$described/access.keys"
}

refused_setting() {
  add_setting NAMESRV_BACKUP_KEEP=often
  unchanged_by refuses "would not start with these settings" "${all[@]}"
  printed "repeat this command"
  drop_setting often
  judge
}

# crashing_setting stops only the second host's peer. It also needs a new file in config/.
crashing_setting() {
  mkdir -p "$described/config"
  echo "# empty" >"$described/config/new.properties"
  add_setting NAMESRV_CONTROLLER_LISTEN=10.0.0.1:9878
  local before began=$SECONDS
  before=$(files_and_images 10.0.0.2 10.0.0.3 && containers 10.0.0.3)
  refuses "10.0.0.2: the peer runs with its previous files and image again" "${all[@]}"
  say "the run took $((SECONDS - began)) s"
  printed "cannot assign requested address"
  printed "These hosts have the change: 10.0.0.1."
  [[ $(files_and_images 10.0.0.2 10.0.0.3 && containers 10.0.0.3) == "$before" ]] || die "a host was not restored"
  judge

  drop_setting NAMESRV_CONTROLLER_LISTEN
  succeeds "${all[@]}"
  ! has_setting 10.0.0.1 NAMESRV_CONTROLLER_LISTEN=10.0.0.1:9878 || die "the change was not taken back"
}

# crashing_image deploys another build of the same release, which passes the check but does not start.
crashing_image() {
  local before
  echo 'CMD ["no-such-command"]' >>"$workstation/namesrv/Dockerfile"
  before=$(files_and_images "${hosts[@]}")
  refuses "10.0.0.1: the peer runs with its previous files and image again" "${all[@]}"
  printed no-such-command
  [[ $(files_and_images "${hosts[@]}") == "$before" ]] || die "the first host was not restored"
  judge
  on workstation 'git -C namesrv checkout -q Dockerfile'
  succeeds "${all[@]}"
}

# missing_image rolls back to an image that the last host lacks, and follows the advice.
missing_image() {
  local old=localhost/namesrv:1.0.0
  on workstation "docker tag \$(docker images -q localhost/namesrv) $old
    for host in 10.0.0.1 10.0.0.2; do docker save $old | ssh \$host docker load; done" >/dev/null
  add_setting "PEER_IMAGE=$old"
  unchanged_by refuses "host3.lab: this host lacks the image $old" "${all[@]}"
  on workstation "$(grep -o -m 1 'docker save .*' "$LAB/output")"
  succeeds "${all[@]}"
  judge "$old"
  drop_setting PEER_IMAGE
  succeeds "${all[@]}"
}

last_two_peers() {
  add_setting LAST_TWO=1
  on 10.0.0.3 'cd namesrv-peer && docker compose stop'
  unchanged_by refuses "cannot spare this peer" 10.0.0.1 10.0.0.2
  succeeds "${all[@]}"
  judge LAST_TWO=1
}

# compose_syntax moves both ports. The floating IP must then still leave a frozen peer.
compose_syntax() {
  local holder client_port=9877
  add_setting "export NAMESRV_LISTEN=0.0.0.0:9877"
  add_setting "NAMESRV_ADMIN_LISTEN = '0.0.0.0:9873' # a comment"
  add_setting "NAMESRV_ADMIN: http://127.0.0.1:9873"
  succeeds "${all[@]}"
  printed "Clients: 10.0.0.50:9877"
  judge NAMESRV_LISTEN=0.0.0.0:9877
  holder=$(holders 10.0.0.50)
  on "$holder" docker pause namesrv-peer-namesrv-1
  await 30 has_left "$holder" || die "the floating IP stays on a frozen peer"
  on "$holder" docker unpause namesrv-peer-namesrv-1
  drop_setting 'NAMESRV_LISTEN\|NAMESRV_ADMIN'
  succeeds "${all[@]}"
}

has_left() { answers_on_one_host 10.0.0.50 "$client_port" && [[ $(holders 10.0.0.50) != "$1" ]]; }
