//go:build system || long

package hosts

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestShareSyncsNoDirectory is hashicorp/consul#3409: snapshots must replace each other, and the doctor must name the risk.
func TestShareSyncsNoDirectory(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1")
	snapshots := filepath.Join(n.DataDir(), "snapshots")
	harness.InjectSync(t, n, "error=EINVAL", snapshots)
	for range 2 {
		if err := harness.OutgrowLog(harness.Context(t, 2*time.Minute), n, 1); err != nil {
			t.Fatal(err)
		}
	}
	harness.Eventually(t, startLimit, "few snapshots", func() error {
		if all, err := os.ReadDir(snapshots); err != nil || len(all) > 2 {
			return fmt.Errorf("%v, error %v", all, err)
		}
		return nil
	})
	harness.Eventually(t, startLimit, "the diagnosis", func() error {
		_, said, _ := harness.Command(t, n, "doctor")
		return harness.Contains([]byte(said), "cannot sync directories")
	})
}
