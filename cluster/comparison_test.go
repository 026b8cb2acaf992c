package cluster

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"namesrv/internal/util/wait"
)

// compareUntil runs comparisons until all the given nodes show a result in which the given number of members is missing.
// It returns the result of each node.
func compareUntil(t *testEnv, notCompared int, nodes ...*testNode) (results []ChecksumResult) {
	t.Helper()
	eventuallyWithin(t, time.Minute, "a complete comparison", func() bool {
		leader, _ := leaderOf(t, nodes...)
		began := time.Now()
		leader.checksums.Verify(t.Context())
		results = nil
		for _, n := range nodes {
			if _, received := n.checksums.Last(); received.After(began) && n.Comparison().NotCompared == notCompared {
				results = append(results, n.Comparison())
			}
		}
		return len(results) == len(nodes)
	})
	return results
}

func checkOutvoted(t *testEnv, when string, results []ChecksumResult, want ...string) {
	t.Helper()
	for _, c := range results {
		if c.Disputed || !slices.Equal(c.Outvoted, want) {
			t.Errorf("%s: %+v, want %v outvoted", when, c, want)
		}
	}
}

// TestComparisonUnderWrites promises that members are compared while the log grows, that the leader can be outvoted, and
// that the difference stays known when this leader stops.
func TestComparisonUnderWrites(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		var writers sync.WaitGroup
		defer writers.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		for _, n := range rest {
			writers.Go(func() {
				for wait.Sleep(ctx, 10*time.Millisecond) {
					_, _ = n.Propose(ctx, []byte("write"))
				}
			})
		}
		before := leader.Applied()
		results := compareUntil(t, 0, nodes...)
		checkOutvoted(t, "healthy", results)
		if results[0].Index <= before {
			t.Errorf("compared at index %d, but the writes began at %d", results[0].Index, before)
		}
		leader.applier.Apply(0, time.Time{}, "only here")
		checkOutvoted(t, "after the change", compareUntil(t, 0, nodes...), leader.MemberID())
		leader.Close()
		checkOutvoted(t, "under the next leader", compareUntil(t, 1, rest...), leader.MemberID())
	})
}

// TestComparisonWhenIdle promises that a comparison needs no log entry, and that a leader without an earlier result gets
// it from the other members.
func TestComparisonWhenIdle(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		checkOutvoted(t, "healthy", compareUntil(t, 0, nodes...))
		leader, rest := leaderOf(t, nodes...)
		term, last := leader.lastEntry()
		rest[0].applier.Apply(0, time.Time{}, "only here")
		checkOutvoted(t, "after the change", compareUntil(t, 0, nodes...), rest[0].MemberID())
		if nowTerm, now := leader.lastEntry(); nowTerm == term && now != last {
			t.Errorf("the log grew from %d to %d", last, now)
		}
		rest[0].Close()
		leader.Close()
		restarted := reopen(t, leader)
		eventually(t, "the restarted member leads", func() bool {
			if rest[1].IsLeader() {
				_ = rest[1].PrepareShutdown(soon(t))
			}
			return restarted.IsLeader()
		})
		checkOutvoted(t, "after a restart", compareUntil(t, 1, restarted, rest[1]), rest[0].MemberID())
	})
}

// TestSlowChecksum promises that a checksum may take longer than a connection may be silent, while the leader sends other
// requests.
func TestSlowChecksum(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		rest[0].applier.Mu.Lock()
		rest[0].applier.HashTime = 4500 * time.Millisecond
		rest[0].applier.Mu.Unlock()
		other := time.AfterFunc(5200*time.Millisecond, func() { _, _ = leader.Members(t.Context()) })
		defer other.Stop()
		leader.checksums.Verify(t.Context())
		if last, _ := leader.checksums.Last(); !slices.Contains(last.GetCompared(), rest[0].MemberID()) {
			t.Errorf("no checksum of the slow member: %v", last)
		}
	})
}
