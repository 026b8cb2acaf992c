//go:build long

package operations

import (
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestIdleCPU compares the CPU time of idle clusters with that of the previous release. They run side by side, so
// other load affects both alike.
func TestIdleCPU(t *testing.T) {
	harness.Parallel(t)
	kinds := []string{"plain", "secret", "certificates"}
	start := func(binary, kind string) *harness.Cluster {
		if kind != "plain" {
			c := prepareFileCluster(t, binary, kind == "certificates")
			c.start()
			return c.Cluster
		}
		c, err := harness.NewCluster(binary, t.TempDir(), 3)
		if err != nil {
			t.Fatal(err)
		}
		harness.CleanUp(t, c.Nodes...)
		harness.StartAll(t, c)
		return c
	}
	var clusters []*harness.Cluster // the old and the new one of each kind
	for _, kind := range kinds {
		clusters = append(clusters, start(harness.ReleaseBinary(t, harness.PreviousCommit), kind),
			start(harness.Binary(t), kind))
	}
	measure := func() []time.Duration {
		sums := make([]time.Duration, len(clusters))
		for i, c := range clusters {
			for _, n := range c.Nodes {
				used, err := harness.CPUTime(n.Process().Pid())
				if err != nil {
					t.Fatal(err)
				}
				sums[i] += used
			}
		}
		return sums
	}
	before := measure()
	harness.Sleep(t, 3*time.Minute)
	after := measure()
	for i, kind := range kinds {
		old, now := after[2*i]-before[2*i], after[2*i+1]-before[2*i+1]
		t.Logf("%s: %v, was %v", kind, now, old)
		if now > old*11/10 {
			t.Errorf("%s: more than 1.1 times the CPU time", kind)
		}
	}
}
