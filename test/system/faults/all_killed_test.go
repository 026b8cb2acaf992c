//go:build system || long

package faults

import (
	"testing"

	"namesrv/test/system/harness"
)

// TestAllPeersKilled promises that no acknowledged write is lost if all peers are killed while clients write.
//
// Known fault (apache/rocketmq#5905, apache/rocketmq#10258): acknowledged values are lost after a crash, or were
// never written.
func TestAllPeersKilled(t *testing.T) {
	harness.Parallel(t)
	t.Run("one peer", func(t *testing.T) {
		killAll(t, &harness.Cluster{Nodes: []*harness.Node{harness.StartNode(t, "n1")}})
	})
	t.Run("three peers", func(t *testing.T) { killAll(t, harness.StartCluster(t, harness.SecretFlags(t)...)) })
}

func killAll(t *testing.T, c *harness.Cluster) {
	w := harness.StartWriters(t, 8, c.Clients()...)
	w.AwaitAcks(t, 400)
	c.Kill()
	w.Stop()
	harness.StartAll(t, c)
	w.Check(t, c.Nodes...)
}
