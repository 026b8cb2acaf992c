package cluster

import (
	"strings"
	"testing"
)

// TestSlowFollowerHoldsFewEntries promises that log entries do not pile up in the memory of a follower that applies them
// too slowly.
func TestSlowFollowerHoldsFewEntries(t *testing.T) {
	simulate(t, func(t *testEnv) {
		leader, followers := leaderOf(t, three(t)...)
		slow, command := followers[0], strings.Repeat("x", 1<<20)
		propose(t, slow, "first")
		func() {
			defer slow.applier.Gate.Shut()()
			for range 28 {
				propose(t, leader, command)
			}
			if waiting := slow.raft().LastIndex() - slow.Applied(); waiting > 20 {
				t.Errorf("%d entries of 1 MiB wait for the state machine, want at most 20", waiting)
			}
		}()
		eventually(t, "the follower catches up", func() bool { return slow.Applied() == leader.Applied() })
	})
}
