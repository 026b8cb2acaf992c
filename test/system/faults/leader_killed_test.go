//go:build system || long

package faults

import (
	"slices"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// Limits for the time without an acknowledged write while the leader changes. The tests replace the leader several
// times, and compare the median of the measured times with the limit.
const (
	// killedGap limits the time without an acknowledged write after the leader was killed with SIGKILL. In this time,
	// the followers must notice that they get no more Raft heartbeats, and elect a new leader.
	killedGap  = 2 * time.Second
	stoppedGap = 100 * time.Millisecond // after SIGTERM, the leader transfers its leadership before it exits
)

// TestLeaderKilled promises that no acknowledged write is lost and no read is stale when leaders are killed, and that
// writes soon succeed again.
func TestLeaderKilled(t *testing.T) {
	gap := replaceLeaders(t, harness.ShortOrLong(2, 10), func(n *harness.Node) { n.Kill() })
	if gap > killedGap {
		t.Errorf("median gap between writes when a leader is killed: %v, want at most %v", gap, killedGap)
	}
}

// TestLeaderStopped promises that no acknowledged write is lost and no read is stale when leaders are stopped with
// SIGTERM, and that writes continue almost without a gap.
func TestLeaderStopped(t *testing.T) {
	gap := replaceLeaders(t, harness.ShortOrLong(3, 10), func(n *harness.Node) {
		if !n.Stop() {
			t.Errorf("%s did not stop and was killed", n.ID)
		}
	})
	// Without NAMESRV_LONG=1, allow more time, because other tests run at the same time and delay the writes.
	if limit := harness.ShortOrLong(5*stoppedGap, stoppedGap); gap > limit {
		t.Errorf("median gap between writes when a leader is stopped: %v, want at most %v", gap, limit)
	}
}

// While clients write, replaceLeaders calls stopLeader several times, which stops or kills the current leader. Each
// time, it measures the longest gap between two acknowledged writes, and returns the median of these gaps. For
// comparison, it also logs the longest gap in the second before each call.
func replaceLeaders(t *testing.T, times int, stopLeader func(leader *harness.Node)) time.Duration {
	t.Helper()
	c := harness.StartCluster(t)
	w := harness.StartWriters(t, harness.ShortOrLong(6, 25), c.Clients()...)
	w.AwaitAcks(t, 1)
	var gaps, before []time.Duration
	for range times {
		leader, _ := harness.Leader(t, c)
		harness.Sleep(t, time.Second)
		ended := time.Now()
		before = append(before, w.LongestGap(ended.Add(-time.Second), time.Second))
		stopLeader(leader)
		harness.Leader(t, c, leader)
		w.AwaitAck(t, time.Now().Add(time.Second))
		gaps = append(gaps, w.LongestGap(ended, 3*time.Second))
		harness.Start(t, leader)
		harness.AwaitReady(t, c.Nodes...)
	}
	t.Logf("gaps between acknowledged writes: %v; before the leader ended: %v", gaps, before)
	w.Check(t, c.Nodes...)
	slices.Sort(gaps)
	return gaps[len(gaps)/2]
}
