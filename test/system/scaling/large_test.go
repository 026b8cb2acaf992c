//go:build long

package scaling

import (
	"fmt"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestLargeBroker promises that both commands work with many topics and groups, and logs how long they take.
func TestLargeBroker(t *testing.T) {
	for _, pairs := range []int{100, 10_000} {
		t.Run(fmt.Sprint(pairs), func(t *testing.T) {
			n, old, added := startPair(t)
			old.createPairs(pairs)
			began := time.Now()
			start(t, n, add).exits(0, fmt.Sprintf("%d offsets", 8*pairs))
			t.Logf("add: %v", harness.Since(began))
			checkPairs(t, old, added, pairs)

			began = time.Now()
			start(t, n, retire+" --dry-run").exits(0, "found no remaining messages")
			t.Logf("one check of retire: %v", harness.Since(began))
		})
	}
}
