# shellcheck shell=bash
# Mistakes that deploy must refuse before the first deployment.
# shellcheck disable=SC2016 # the hosts expand the commands in single quotes

# refuses_with PROGRAM SCRIPT TEXT replaces a program on the last host. An empty script removes it.
refuses_with() {
  local paths
  paths=$(replace_program 10.0.0.3 "$1" "$2")
  refuses "$3" "${all[@]}"
  on 10.0.0.3 "umount $paths"
}

bad_arguments() {
  refuses "list the hosts"
  refuses "unknown option" --floating 10.0.0.50 "${hosts[@]}"
  refuses "needs an IPv4 address" --floating-ip 10.0.0.500 "${hosts[@]}"
  refuses "not an IPv4 address or a DNS name" 10.0.0.1 '10.0.0.2;reboot'
  refuses "listed twice" 10.0.0.1 root@10.0.0.1
  refuses "needs a directory" "${hosts[@]}" --dir
  refuses "only for --prepare" --arch arm64 "${hosts[@]}"
  refuses "choose one" --prepare --dry-run "${hosts[@]}"
  refuses "list all hosts" 10.0.0.1 10.0.0.2
}

unfit_hosts() {
  refuses 'make "ssh 10.0.0.9" work' 10.0.0.1 10.0.0.2 10.0.0.9
  refuses "must be an unused address" --floating-ip 10.0.1.50 "${hosts[@]}"
  refuses "must be an unused address" --floating-ip 10.0.0.3 "${hosts[@]}"
  refuses_with uname 'echo riscv64; exit' "use hosts of one kind"
  refuses_with docker '' "install Docker Engine"
  refuses_with docker 'export DOCKER_HOST=unix:///run/missing.sock' "to the group docker"
  refuses_with docker '[ "$1" != compose ] || exit 1' "install Docker Compose"
  local version
  for version in 2.22.0 v2.23.3 2.24.6+ds1-0ubuntu2 2.25.0; do
    refuses_with docker "case \$* in compose*version*) echo $version; exit ;; esac" \
      "Compose $version is not supported: install Docker Compose 2.26 or later"
  done
  refuses_with getent 'echo 10.0.0.8; exit' "not an address of this host"
  refuses_with keepalived '' "needs keepalived"
  refuses_with sudo 'exit 1' "sudo without a password"

  printf '#!/bin/sh\necho Enforcing\n' | install /dev/stdin "$LAB/stand-ins/getenforce"
  refuses "setsebool" "${all[@]}"
  rm "$LAB/stand-ins/getenforce"

  on 10.0.0.3 '/usr/sbin/sshd -p 9876 -o PidFile=/run/other.pid' && await 30 on 10.0.0.3 test -s /run/other.pid
  refuses "port 9876 is in use" "${all[@]}"
  on 10.0.0.3 'kill $(</run/other.pid)'

  echo "# of another service" >"$LAB/10.0.0.3/keepalived/keepalived.conf"
  refuses "is not from this directory" "${all[@]}"
  grep -q "another service" "$LAB/10.0.0.3/keepalived/keepalived.conf" || die "another keepalived.conf was overwritten"
  rm "$LAB/10.0.0.3/keepalived/keepalived.conf"

  mkdir "$workstation/wrong" && echo NAMESRV_BACKUP_INTERVAL=often >"$workstation/wrong/cluster.env"
  unchanged_by refuses "would not start with these settings" --dir wrong "${all[@]}"

  ! compgen -G "$LAB/*/home/*namesrv-[ps]*" || die "a refused run has left a directory behind"
}
