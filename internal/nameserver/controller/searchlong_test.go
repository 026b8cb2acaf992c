//go:build long

package controller

import "testing"

// rareKinds are left out of the deepest searches, which keep kills, starts, messages, replication, the in-sync set and
// unmounted or new disks.
var rareKinds = []string{"restart-peers", "stop", "crash", "early-site-cut", "site-cut", "begin-start", "start-unheard",
	"lose-log", "elect", "rack-cut", "killed-writing", "remount", "lose-tail"}

// TestLongSearch is the stage "deep-search".
func TestLongSearch(t *testing.T) {
	search(t, append(allKinds(6),
		searchCase{name: "deep pair", begin: healthyGroup, size: 2, depth: 10, maxLosses: 1, without: rareKinds},
		searchCase{name: "deep trio", begin: healthyGroup, size: 3, depth: 8, maxLosses: 1,
			without: append([]string{"change-leader"}, rareKinds...)},
	)...)
}
