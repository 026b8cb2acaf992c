//go:build system || long

package operations

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestRestartWithAnUpdatedJoinList adds a fourth peer to every --join list, but leaves --bootstrap-expect 3.
func TestRestartWithAnUpdatedJoinList(t *testing.T) {
	harness.Parallel(t)
	c, fourth := harness.StartCluster(t), harness.StartNewcomer(t, "n4")
	join(t, c.Nodes[0], fourth)
	harness.MustCommand(t, fourth, "kv", "put", "app", "key", "kept")
	c.Nodes = append(c.Nodes, fourth)
	c.Kill()
	var peers []string
	for _, n := range c.Nodes {
		peers = append(peers, n.Peer)
	}
	for _, n := range c.Nodes {
		n.AddFlags("--join", strings.Join(peers, ","))
	}
	harness.StartAll(t, c)
	harness.CheckWords(t, harness.MustCommand(t, c.Nodes[0], "kv", "get", "app", "key"), "kept")
	harness.CheckWords(t, harness.Log(t, fourth), "starting: version=")
}

func TestRemovalExplainsMountedSnapshots(t *testing.T) {
	harness.Parallel(t)
	founder := harness.StartNode(t, "n1")
	other := harness.PrepareNode(t, "n2", "--bootstrap-expect", "0", "--on-removed", "wait")
	snapshots := filepath.Join(other.DataDir(), "snapshots")
	harness.MountDiskAt(t, snapshots, 16)
	if err := os.WriteFile(filepath.Join(snapshots, "backup"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	harness.Launch(t, other)
	defer other.Kill()
	join(t, founder, other)
	harness.MustCommand(t, founder, "cluster", "remove", other.ID)
	harness.Eventually(t, time.Minute, "the reason in the log", func() error {
		return harness.Contains([]byte(harness.Log(t, other)), "a mount point cannot be moved")
	})
}
