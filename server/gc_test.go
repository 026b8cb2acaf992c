package server

import (
	"testing"
)

// TestMemoryIsReturnedAfterABurst promises that the server forces a garbage collection only when it becomes idle after
// much work, and not again right after the next burst.
func TestMemoryIsReturnedAfterABurst(t *testing.T) {
	const inUse = 50 << 20
	var load burstDetector
	var allocated uint64
	for second, mib := range []uint64{1, 10, 0, 100, 100, 10, 1, 0, 100, 0} {
		allocated += mib << 20
		if got, want := load.hasEnded(inUse, allocated), second == 6; got != want {
			t.Errorf("second %d: got %t, want %t", second, got, want)
		}
	}
}
