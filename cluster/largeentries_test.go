package cluster

import (
	"fmt"
	"slices"
	"testing"
)

// TestFollowerThatWasDownGetsLargeEntries promises that a follower gets all entries that it has missed,
// even if they are too large for one request.
func TestFollowerThatWasDownGetsLargeEntries(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		down := rest[0]
		down.Close()
		const size, entries = 4_000_000, 6 // all entries together are too large for one request
		for i := range entries {
			propose(t, leader, fmt.Sprintf("%d%0*d", i, size, 0))
		}
		down = reopen(t, down)
		eventually(t, "it has all of them", func() bool { return len(down.applier.All()) == 1+entries })
		if !slices.Equal(down.applier.All(), leader.applier.All()) {
			t.Error("it has others than the leader")
		}
	})
}
