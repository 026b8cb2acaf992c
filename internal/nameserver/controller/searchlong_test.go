//go:build long

package controller

import (
	"slices"
	"testing"
)

// rareKinds are left out of the deepest searches, which keep kills, starts, messages, replication, the in-sync set and
// unmounted or new disks.
var rareKinds = []string{"restart-peers", "stop", "crash", "early-site-cut", "site-cut", "begin-start", "start-unheard",
	"lose-log", "elect", "rack-cut", "killed-writing", "remount", "lose-tail"}

func isCut(kind string) bool { return kind == "stop" || kind == "rack-cut" }

// TestLongSearch is the stage "deep-search".
func TestLongSearch(t *testing.T) {
	search(t, append(allKinds(6),
		searchCase{name: "deep pair", begin: healthyGroup, size: 2, depth: 10, maxLosses: 1, without: rareKinds},
		searchCase{name: "deep trio", begin: healthyGroup, size: 3, depth: 8, maxLosses: 1,
			without: append([]string{"change-leader"}, rareKinds...)},
		searchCase{name: "trio with power cuts", begin: healthyGroup, size: 3, depth: 7, maxLosses: 1,
			without: slices.Concat([]string{"change-leader", "append", "kill", "replicate", "new-disk"},
				slices.DeleteFunc(slices.Clone(rareKinds), isCut))},
	)...)
}
