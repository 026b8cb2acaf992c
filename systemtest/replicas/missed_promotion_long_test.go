//go:build long

package replicas

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/systemtest/harness"
)

// strictRelease is a release that refuses its vote to a candidate that it knows as a replica.
const strictRelease = "9d5630e6"

// TestOldVoterThatMissedPromotions promises that "namesrv doctor" names a majority that elects nobody, advises no command
// that needs a leader, and that its advice to upgrade the voter works.
func TestOldVoterThatMissedPromotions(t *testing.T) {
	harness.Parallel(t)
	stale, promoted, _ := missPromotions(t, harness.ReleaseBinary(t, strictRelease))
	harness.Launch(t, stale)
	for _, n := range promoted {
		harness.Eventually(t, 30*time.Second, "the finding at "+n.ID, func() error {
			_, text, _ := harness.Command(t, n, "doctor")
			if !strings.Contains(text, "No leader is elected, although 3 of 5 voters are running") || !strings.Contains(text, "older version") || strings.Contains(text, "cluster remove") {
				return fmt.Errorf("doctor says: %s", text)
			}
			t.Log(text)
			return nil
		})
	}
	stale.Stop()
	stale.SetBinary(harness.Binary(t))
	harness.Launch(t, stale)
	harness.AwaitReady(t, stale, promoted[0], promoted[1])
	harness.CheckKept(t, stale, "promoted")
}
