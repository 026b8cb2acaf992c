//go:build system || long

package simulator

import "testing"

// TestFixedSeeds runs the first seeds. With -short, it runs few enough for the race detector.
func TestFixedSeeds(t *testing.T) {
	last := uint64(20)
	if testing.Short() {
		last = 2
	}
	for seed := uint64(1); seed <= last; seed++ {
		if result := Run(t, Random(seed)); result.Failure != nil {
			t.Errorf("%v\nrepeat it with: scripts/simulate --seed %d", result.Failure, seed)
			printShrunk(t, seed, result)
		}
	}
}
