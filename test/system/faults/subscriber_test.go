//go:build system || long

package faults

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestSubscriberContinuesElsewhere promises that the command "namesrv events --follow" prints every change of the
// cluster's data, even if the peer from which it gets the changes is killed. The command then continues with another
// peer, and prints the same lines as if the first peer had kept running.
func TestSubscriberContinuesElsewhere(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	undisturbed := subscribe(t, leader)
	disturbed := subscribe(t, followers...)
	conn := harness.Dial(t, leader.Client)
	change := func(from, to int) {
		t.Helper()
		for i := from; i < to; i++ {
			harness.MustCall(t, conn, rocketmq.PutKV("changes", fmt.Sprint("key-", i), "v"))
		}
	}
	change(0, 50)
	awaitLine(t, disturbed, `"key-49"`)
	followers[0].Kill()
	change(50, 100)
	for _, p := range []*process.Process{undisturbed, disturbed} {
		awaitLine(t, p, `"key-99"`)
	}
	lines := func(p *process.Process) []string {
		text, _, _ := strings.Cut(p.Stdout(), `"key-99"`) // the outage of the killed peer can follow at any time
		return strings.Split(text, "\n")
	}
	if diff := cmp.Diff(lines(undisturbed), lines(disturbed)); diff != "" {
		t.Errorf("changes at the undisturbed subscriber, and at the other one (-want +got):\n%s", diff)
	}
}

// subscribe runs the command "namesrv events --follow", which prints all changes of a cluster's data, until the test
// ends. The command tries the given peers in order, and uses the first one that answers.
func subscribe(t *testing.T, at ...*harness.Node) *process.Process {
	t.Helper()
	var urls []string
	for _, n := range at {
		urls = append(urls, "http://"+n.Admin)
	}
	p, err := process.Start(process.Config{Path: harness.Binary(t), Args: []string{"events", "--follow", "-o", "json", "--admin", strings.Join(urls, ",")}, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p
}

func awaitLine(t *testing.T, p *process.Process, text string) {
	t.Helper()
	if _, err := p.WaitLine(harness.Context(t, time.Minute), text); err != nil {
		t.Fatalf("no change with %s: %v\n%s", text, err, p.Stderr())
	}
}
