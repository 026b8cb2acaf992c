//go:build system || long

package faults

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/test/system/harness"
)

// TestSubscriberLeavesPeerThatHangs promises that "namesrv events --follow" continues at the next peer if its peer
// hangs, and that it stays at a healthy peer that only has nothing to report.
func TestSubscriberLeavesPeerThatHangs(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	harness.Put(t, leader.Client, "before", "the pause")
	idle := subscribe(t, harness.StartNode(t, "idle"))
	awaitLine(t, idle, "the cluster was formed")
	p := subscribe(t, followers...)
	awaitLine(t, p, `"before"`)
	harness.Signal(t, followers[0], syscall.SIGSTOP)
	harness.Put(t, leader.Client, "after", "the pause")
	late := subscribe(t, followers[0])

	awaitLine(t, p, `"after"`)
	if got := strings.Count(p.Stdout(), `"key":"before"`); got != 1 {
		t.Errorf("the first change was printed %d times:\n%s", got, p.Stdout())
	}
	harness.CheckWords(t, p.Stderr(), "stopped responding")
	if text := idle.Stderr(); text != "" {
		t.Errorf("the subscriber of an idle server printed: %s", text)
	}
	checkTimedOut(t, late)
}

// checkTimedOut checks that a command ends with a failure, and names the flag that limits its time.
func checkTimedOut(t *testing.T, p *process.Process) {
	t.Helper()
	if code, err := p.ExitCode(harness.Context(t, 30*time.Second)); err != nil || code == 0 {
		t.Fatalf("exit code %d (%v) of a subscriber whose only peer hangs from the start", code, err)
	}
	harness.CheckWords(t, p.Stderr(), "--timeout")
}
