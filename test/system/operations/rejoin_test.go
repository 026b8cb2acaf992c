//go:build system || long

package operations

import (
	"errors"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

func awaitWaiting(t *testing.T, n *harness.Node) {
	t.Helper()
	harness.Eventually(t, time.Minute, n.ID+" says that it was removed", func() error {
		_, _, stderr := harness.Command(t, n, "status")
		return errors.Join(
			harness.Contains([]byte(stderr), "was removed from its cluster. To retire it, stop it"),
			harness.Contains([]byte(stderr), "namesrv cluster join"),
			harness.Contains([]byte(harness.Log(t, n)), "waits to rejoin"))
	})
	harness.CheckNotMember(t, n)
}

// TestRemovedFounderWaits removes a peer that still has the flags of a standalone server. It forms no cluster, and
// its old data can be recovered.
func TestRemovedFounderWaits(t *testing.T) {
	harness.Parallel(t)
	founder, other := harness.StartNode(t, "n1"), harness.StartNewcomer(t, "n2")
	harness.MustCommand(t, founder, "cluster", "join", other.ID, other.Peer)
	harness.MustCommand(t, other, "cluster", "remove", founder.ID)
	harness.AwaitRemoved(t, founder)

	withoutFlag := *founder
	founder.AddFlags("--on-removed", "wait")
	if err := founder.Launch(); err != nil {
		t.Fatal(err)
	}
	awaitWaiting(t, founder)
	harness.MustCommand(t, other, "cluster", "join", founder.ID, founder.Peer)
	harness.AwaitReady(t, founder)
	harness.MustCommand(t, founder, "kv", "put", "app", "key", "second membership")
	harness.MustCommand(t, founder, "cluster", "remove", founder.ID)
	awaitWaiting(t, founder)

	founder.Stop()
	other.Stop()
	*founder = withoutFlag

	_, stdout, stderr := harness.Run(t, "recover", "--data-dir", founder.DataDir())
	harness.CheckWords(t, stdout+stderr, "the cluster continued without this peer")
	_, stdout, stderr = harness.Run(t, "recover", "--data-dir", founder.DataDir(), "--yes")
	harness.CheckWords(t, stdout+stderr, "now a single-node cluster")
	harness.Start(t, founder)
	harness.CheckWords(t, harness.MustCommand(t, founder, "kv", "get", "app", "key"), "second membership")
}
