//go:build system || long

package operations

import (
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestDoctorWithOrphan promises that the commands name a broker whose only peer is down, and the fix.
func TestDoctorWithOrphan(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	only := followers[0]
	broker := rocketmq.Registration{Cluster: "c", Broker: "b", Addr: "239.0.0.1:10911", Topics: []string{"T", "U"}}
	harness.MustCall(t, harness.Dial(t, only.Client), broker.Frame())
	showsFix := func(args ...string) {
		t.Helper()
		out := harness.MustCommand(t, leader, args...)
		t.Log(out)
		harness.CheckWords(t, out, only.ID, "-b "+broker.Addr+" -k namesrvAddr")
	}
	showsFix("cluster", "remove", only.ID, "--dry-run")

	only.Kill()
	awaitFindings(t, leader, "member-down "+only.ID, "broker-orphaned b")
	showsFix("broker", "explain", "b")
	showsFix("cluster", "remove", only.ID, "--dry-run")
}
