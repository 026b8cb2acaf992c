package server

import (
	"math"
	"testing"
)

// TestGarbagePercent promises that garbage is collected as usual while the heap is small, and earlier when it is large.
func TestGarbagePercent(t *testing.T) {
	const mib = 1 << 20
	tests := []struct {
		name  string
		inUse uint64
		limit int64
		want  int
	}{
		{"after the start", 0, 900 * mib, 100},
		{"usual tables", 100 * mib, 900 * mib, 100},
		{"full tables", 300 * mib, 900 * mib, 50},
		{"more than the limit", 1000 * mib, 900 * mib, 25},
		{"no limit", 1000 * mib, math.MaxInt64, 100},
	}
	for _, tt := range tests {
		if got := garbagePercent(tt.inUse, tt.limit); got != tt.want {
			t.Errorf("%s: %d %%, want %d", tt.name, got, tt.want)
		}
	}
}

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
