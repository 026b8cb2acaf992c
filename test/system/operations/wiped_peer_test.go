//go:build system || long

package operations

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestWipedPeer promises that a peer that has lost its data directory does not vote after a restart. It no longer knows
// for whom it has voted, so it could vote twice in the same term. The peer logs the command with which an operator
// makes it a member again. This command must succeed within 15 s.
func TestWipedPeer(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	harness.Put(t, leader.Client, "key", "value")
	wiped, other := followers[0], followers[1]
	member := harness.MemberOf(t, leader, wiped).Member
	wiped.Kill()
	if err := os.RemoveAll(wiped.DataDir()); err != nil {
		t.Fatal(err)
	}
	harness.Launch(t, wiped)
	advice := "namesrv cluster join " + wiped.ID + " " + wiped.Peer + " --replace"
	line, err := wiped.Process().WaitLine(harness.Context(t, 30*time.Second), advice)
	if err != nil || !strings.Contains(line, "WARN") {
		t.Fatalf("no warning with the command: %q, %v", line, err)
	}
	harness.CheckNotMember(t, wiped)
	if m := harness.MemberOf(t, leader, wiped); m.Member != member || m.Reachable {
		t.Errorf("the leader lists %+v, want the unreachable member %s", m, member)
	}
	harness.FailingCommand(t, other, 1, []string{member, "--replace"}, "cluster", "join", wiped.ID, wiped.Peer)

	// Stop the follower that still has its data, so that the leader loses its quorum. The peer without data must not
	// vote, so there must be no new leader.
	other.Kill()
	term := harness.Metric(t, leader, harness.MetricTerm)
	harness.Eventually(t, 20*time.Second, "no leader is known", func() error {
		if code, _, stderr := harness.Command(t, leader, "cluster", "health"); code != 3 {
			return errors.New(stderr)
		}
		return nil
	})
	harness.Sleep(t, 3*time.Second) // wait for several election timeouts
	harness.FailingCommand(t, leader, 3, []string{"no leader"}, "kv", "put", harness.Namespace, "key", "changed")
	if now := harness.Metric(t, leader, harness.MetricTerm); now != term {
		t.Errorf("the term grew from %v to %v: there was an election", term, now)
	}
	harness.CheckNotMember(t, wiped)

	harness.Start(t, other)
	began := time.Now()
	harness.MustCommand(t, other, "cluster", "join", wiped.ID, wiped.Peer, "--replace")
	t.Logf("the wiped peer was a voter again after %v", harness.Since(began))
	if took := time.Since(began); took > 15*time.Second {
		t.Errorf("\"cluster join\" took %v, want at most 15 s", took)
	}
	harness.AwaitVoters(t, leader, c.Nodes...)
	if now := harness.MemberOf(t, leader, wiped).Member; now == member {
		t.Errorf("the wiped peer has its old member ID %s, want a new one", member)
	}
	if err := wiped.AwaitStart(t.Context()); err != nil {
		t.Fatal(err)
	}
	other.Kill() // from now on, the leader can commit writes only with the peer that had lost its data
	harness.Eventually(t, 20*time.Second, "a write with two of three peers", func() error {
		_, err := harness.Try(t, wiped.Client, rocketmq.PutKV(harness.Namespace, "key", "kept"))
		return err
	})
	harness.CheckKept(t, wiped, "key")
}
