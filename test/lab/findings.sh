# shellcheck shell=bash
# Checks that a correct deployment is not reported as misconfigured. Source this file after scripts/lib.sh and lib.sh.

# no_false_findings COMMAND... takes a command that runs "namesrv doctor -o json". It fails if a finding about the peers'
# addresses or settings lasts for a minute. Other findings, such as versions-differ during an upgrade, are allowed.
no_false_findings() { await 60 doctor_accepts_settings "$@" || doctor_accepts_settings "$@"; }

doctor_accepts_settings() {
  local report rules='"rule": *"(peer-address|client-address|settings-differ|split-brain)"'
  report=$("$@") || true # any finding makes doctor exit with 1
  [[ $report == \[* && ! $report =~ $rules ]] || { say "unexpected output from $*:" "$report" && return 1; }
}

# no_address_warnings COMMAND... takes a command that prints a peer's log, and fails if the peer has ever reported one of
# its addresses as wrong. This covers the time between two runs of doctor, such as a rolling restart.
no_address_warnings() {
  local log
  log=$("$@") || return 1
  ! grep -F "at its advertised address" <<<"$log" >&2 || { say "unexpected warning from $*" && return 1; }
}
