//go:build system || long

package operations

import (
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestClientList promises that "namesrv client list" shows the clients of all peers. If a peer does not answer, the
// command says so.
func TestClientList(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	for _, n := range c.Nodes {
		harness.Query(t, n.Client, rocketmq.RouteOf("topic-at-"+n.ID))
	}
	harness.CheckWords(t, harness.MustCommand(t, c.Nodes[0], "client", "list"), "topic-at-n1", "topic-at-n2", "topic-at-n3")
	harness.CheckWords(t, harness.MustCommand(t, c.Nodes[0], "client", "list", "--unknown"), "topic-at-n1", "topic-at-n2", "topic-at-n3")
	harness.FailingCommand(t, c.Nodes[0], 1, []string{"has been tracking clients for only"}, "topic", "list", "--unused", "7d")
	c.Nodes[2].Kill()
	harness.CheckWords(t, harness.MustCommand(t, c.Nodes[0], "client", "list"), "topic-at-n1", "topic-at-n2", "n3 did not respond")
}
