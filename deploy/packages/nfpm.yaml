# Contents of the deb and rpm packages. scripts/release builds them with nfpm.
name: namesrv
version: ${VERSION}
arch: ${ARCH}
section: net
maintainer: The namesrv authors
description: Drop-in replacement for the Apache RocketMQ NameServer, replicated with Raft
license: Apache-2.0
rpm: {buildhost: localhost} # the same file on every machine
# An installation does not start the service, because a member of a cluster needs its settings first.
scripts:
  postinstall: deploy/packages/after-install.sh
  preremove: deploy/packages/before-remove.sh
contents:
  - {src: "${BINARY}", expand: true, dst: /usr/bin/namesrv, file_info: {mode: 0755}}
  - {src: deploy/systemd/namesrv.service, dst: /usr/lib/systemd/system/namesrv.service, file_info: {mode: 0644}}
  - {src: deploy/systemd/namesrv.env, dst: /usr/share/doc/namesrv/namesrv.env, file_info: {mode: 0644}}
  # "type: tree" would keep the modification times of the checkout, so two builds would differ.
  - {src: docs/, dst: /usr/share/doc/namesrv/docs, file_info: {mode: 0644}}
  - {src: deploy/keepalived/, dst: /usr/share/doc/namesrv/deploy/keepalived, file_info: {mode: 0644}}
  - {src: deploy/haproxy/, dst: /usr/share/doc/namesrv/deploy/haproxy, file_info: {mode: 0644}}
  - {src: deploy/prometheus/, dst: /usr/share/doc/namesrv/deploy/prometheus, file_info: {mode: 0644}}
  - {src: deploy/grafana/, dst: /usr/share/doc/namesrv/deploy/grafana, file_info: {mode: 0644}}
  - {src: LICENSE, dst: /usr/share/doc/namesrv/copyright, file_info: {mode: 0644}}
  - {dst: /etc/namesrv, type: dir, file_info: {mode: 0755}}
  # The manual links to these files, directly or through one another.
  - {src: "./*.md", dst: /usr/share/doc/namesrv/, file_info: {mode: 0644}}
  - {src: LICENSE, dst: /usr/share/doc/namesrv/LICENSE, file_info: {mode: 0644}}
  - {src: docker-compose.yml, dst: /usr/share/doc/namesrv/docker-compose.yml, file_info: {mode: 0644}}
  - {src: cluster/DESIGN.md, dst: /usr/share/doc/namesrv/cluster/DESIGN.md, file_info: {mode: 0644}}
  - {src: fsm/DESIGN.md, dst: /usr/share/doc/namesrv/fsm/DESIGN.md, file_info: {mode: 0644}}
  - {src: internal/nameserver/DESIGN.md, dst: /usr/share/doc/namesrv/internal/nameserver/DESIGN.md, file_info: {mode: 0644}}
  - {src: test/lab/README.md, dst: /usr/share/doc/namesrv/test/lab/README.md, file_info: {mode: 0644}}
  - {src: deploy/drop-in/Dockerfile, dst: /usr/share/doc/namesrv/deploy/drop-in/Dockerfile, file_info: {mode: 0644}}
  - {src: deploy/helm/, dst: /usr/share/doc/namesrv/deploy/helm, file_info: {mode: 0644}}
  - {src: deploy/systemd/, dst: /usr/share/doc/namesrv/deploy/systemd, file_info: {mode: 0644}}
