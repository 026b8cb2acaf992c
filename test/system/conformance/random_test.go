//go:build system || long

package conformance

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

var (
	firstSeed = flag.Uint64("seed", harness.ShortOrLong(1, rand.Uint64N(1e9)), "first seed of TestRandomFleets")
	seedCount = flag.Uint64("seeds", harness.ShortOrLong[uint64](100, 300), "number of seeds of TestRandomFleets")
)

const stepsPerSeed = 50

// TestRandomFleets sends the requests of random fleets to the Apache NameServer, a single server and three peers. After
// each request, all reads must agree, unless a rule in random_rules_test.go explains the difference.
func TestRandomFleets(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	all := startSides(t)
	requests, seedsByRow := 0, map[string]int{}
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			tr := newTrial(t, all, seed)
			newFleet(tr).play(stepsPerSeed)
			requests += len(tr.log)
			for row := range tr.rows {
				seedsByRow[row]++
			}
		})
	}
	t.Logf("%d seeds from %d: compared all reads after %d requests", *seedCount, *firstSeed, requests)
	for _, row := range slices.Sorted(maps.Keys(seedsByRow)) {
		t.Logf("deviation %s: %d seeds", row, seedsByRow[row])
	}
}
