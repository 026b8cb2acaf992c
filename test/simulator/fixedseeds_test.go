//go:build system || long

package simulator

import "testing"

// TestFixedSeeds runs the first seeds under the ordinary runtime, which preempts goroutines. With -short, it runs few
// enough for the race detector.
func TestFixedSeeds(t *testing.T) {
	last := uint64(20)
	if testing.Short() {
		last = 2
	}
	reached := make(Counts)
	for seed := uint64(1); seed <= last; seed++ {
		result := Run(t, Random(seed))
		if reached.Add(result.Reached); result.Failure != nil {
			path, err := result.SaveLog(seed)
			must(err)
			t.Errorf("%v\nthe whole timeline: %s\nsearch for a run that replays: scripts/simulate --seed %d --runs 20",
				result.Failure, path, seed)
			printShrunk(t, seed, result)
		}
	}
	if testing.Short() {
		return
	}
	for _, path := range []string{misadvertiserLed, revertedAlone, revertedTogether, growthReverted, cloneRefusedAlone} {
		if reached[path] == 0 {
			t.Errorf("the fixed seeds have no %s", path)
		}
	}
}
