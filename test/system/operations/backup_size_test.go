//go:build system || long

package operations

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// restoreTimeout is the time limit for restoring the largest allowed data on a busy machine.
const restoreTimeout = 2 * time.Minute

// TestRestoreIntoAnotherCluster promises that another cluster can restore a backup that was saved at a follower. All
// peers of both clusters then give the same responses. The long form of the test has much more data.
func TestRestoreIntoAnotherCluster(t *testing.T) {
	if !harness.Long() { // the long form measures times
		harness.Parallel(t)
	}
	brokers, topics := harness.ShortOrLong(5, 100), harness.ShortOrLong(1000, 10000)
	old := harness.StartCluster(t)
	begin := time.Now()
	names := fillWith(t, old, brokers, topics)
	t.Logf("%d brokers × %d topics registered in %v", brokers, topics, harness.Since(begin))
	leader, followers := harness.Leader(t, old)
	t.Logf("largest memory of a peer before the backup: %d MiB", peakMiB(t, old))

	file := filepath.Join(t.TempDir(), "namesrv.save")
	begin = time.Now()
	saved := save(t, followers[0], file)
	t.Logf("saved at %s (the leader is %s) in %v: %d bytes", followers[0].ID, leader.ID, harness.Since(begin), saved.Size)
	begin = time.Now()
	if inspected := inspect(t, file); inspected != saved {
		t.Errorf("save prints %+v, inspect %+v", saved, inspected)
	}
	t.Logf("inspected in %v", harness.Since(begin))
	if saved.Topics != topics || saved.Brokers != brokers || saved.Addresses != brokers || saved.QueueEntries != brokers*topics || saved.Namespaces != 1 {
		t.Errorf("the backup contains %+v", saved)
	}

	fresh := harness.StartCluster(t)
	_, followers = harness.Leader(t, fresh)
	harness.FailingCommand(t, followers[0], 1, []string{"is from cluster", saved.Cluster, "--force"}, "snapshot", "restore", file)
	begin = time.Now()
	harness.MustCommand(t, followers[0], "snapshot", "restore", file, "--force", "--timeout", restoreTimeout.String())
	t.Logf("restored into another cluster in %v", harness.Since(begin))

	all := slices.Concat(old.Nodes, fresh.Nodes)
	if got := equalTables(t, all...); got != saved.Digest {
		t.Errorf("digest %s after the restore, want %s", got, saved.Digest)
	}
	harness.SameResponses(t, slices.Concat(old.Clients(), fresh.Clients()), []string{names[0], names[topics/2], names[topics-1]})
	for _, n := range all {
		harness.CheckKept(t, n, "saved")
	}
	t.Logf("largest memory of a peer: %d MiB in the old cluster, %d MiB in the new one", peakMiB(t, old), peakMiB(t, fresh))
	checkRestart(t, fresh, saved.Digest)
}

// checkRestart kills and restarts all peers, and checks that they still have the restored data.
func checkRestart(t *testing.T, c *harness.Cluster, want string) {
	t.Helper()
	c.Kill()
	begin := time.Now()
	if err := c.Start(harness.Context(t, restoreTimeout)); err != nil {
		t.Fatal(err)
	}
	t.Logf("restart of all peers in %v", harness.Since(begin))
	if got := equalTables(t, c.Nodes...); got != want {
		t.Errorf("digest %s after a restart of all peers, want %s", got, want)
	}
}

// peakMiB returns the largest memory usage that any peer of the cluster ever had, in MiB.
func peakMiB(t *testing.T, c *harness.Cluster) int {
	t.Helper()
	peak := 0
	for _, n := range c.Nodes {
		peak = max(peak, harness.PeakMemory(t, n))
	}
	return peak
}
