//go:build system || long

package operations

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// longestStop is the longest time in seconds that a peer needs to stop if enableShutdownGracefully is set. See
// docs/upgrade.md.
const longestStop = 40

// TestStopTimeouts promises that systemd, Compose, Kubernetes and the scripts of this project give a peer enough time
// to stop before they kill it.
func TestStopTimeouts(t *testing.T) {
	kubernetes := deployFile(t, "kubernetes", "namesrv.yaml")
	// The time limit of Kubernetes includes the preStop hook, which runs before Kubernetes sends SIGTERM.
	before := secondsIn(t, kubernetes, `(?m)^ *preStop:\n *sleep: {seconds: (\d+)}$`)
	tests := []struct {
		name, file, pattern string
		least               int
	}{
		{"systemd", deployFile(t, "systemd", "namesrv.service"), `(?m)^TimeoutStopSec=(\d+)$`, longestStop},
		{"Compose", filepath.Join("..", "..", "..", "docker-compose.yml"), `(?m)^  stop_grace_period: (\d+)s\b`, longestStop},
		{"Kubernetes", kubernetes, `(?m)^ *terminationGracePeriodSeconds: (\d+)\b`, longestStop + before},
		{"scripts", filepath.Join("..", "..", "..", "scripts", "lib.sh"), `(?m)^stop_seconds=(\d+)$`, longestStop},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			if given := secondsIn(t, tc.file, tc.pattern); given <= tc.least {
				t.Errorf("%s has a limit of %d s, but a peer may need %d", tc.file, given, tc.least)
			}
		})
	}
}

// secondsIn reads a number of seconds from a configuration file or script. The regular expression must have a group
// that matches the number.
func secondsIn(t *testing.T, file, pattern string) int {
	t.Helper()
	given := regexp.MustCompile(pattern).FindStringSubmatch(readFile(t, file))
	if given == nil {
		t.Fatalf("%s does not match %s", file, pattern)
	}
	seconds, err := strconv.Atoi(given[1])
	if err != nil {
		t.Fatal(err)
	}
	return seconds
}

// stopScript starts a process and stops it with the function stop_pid from scripts/lib.sh. It prints the exit code of
// the process and the messages of stop_pid. The test replaces %START% by the command that starts the process.
const stopScript = `set -euo pipefail
. scripts/lib.sh
stop_seconds=1
%START%
pid=$! code=0
echo "$pid" >"$1"
messages=$(stop_pid "$1" 2>&1)
wait "$pid" || code=$?
echo "$code $messages"`

// TestScriptsReportKills promises that stop_pid, which all scripts of this project use to stop a process, prints a
// message if it has to kill the process.
func TestScriptsReportKills(t *testing.T) {
	tests := []struct{ name, start, prints string }{
		{"stops in time", "sleep 60 >/dev/null &", `^143 \n$`},
		{"ignores SIGTERM", "trap '' TERM\nsleep 60 >/dev/null &\ntrap - TERM", `^137 process \d+ of \S+ did not end within 1 s after SIGTERM: it is killed\n$`},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			pidFile := filepath.Join(t.TempDir(), "pid")
			cmd := exec.CommandContext(t.Context(), "bash", "-c", strings.Replace(stopScript, "%START%", tc.start, 1), "bash", pidFile)
			cmd.Dir = "../../.."
			printed, err := cmd.Output()
			if err != nil {
				t.Fatal(err)
			}
			if !regexp.MustCompile(tc.prints).Match(printed) {
				t.Errorf("printed %q, want %s", printed, tc.prints)
			}
			if _, err := os.Stat(pidFile); err == nil {
				t.Error("the PID file still exists")
			}
		})
	}
}
