//go:build system || long

package faults

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestReadsWithoutQuorum promises that a peer without a leader returns the routes of existing topics, but refuses to
// return key-value entries. With the flag --on-no-leader serve, it also returns these entries, and the command "namesrv
// kv get" warns that the value may be old.
func TestReadsWithoutQuorum(t *testing.T) {
	harness.Parallel(t)
	c := harness.PrepareCluster(t)
	refusing, serving := c.Nodes[0], c.Nodes[1]
	serving.AddFlags("--on-no-leader", "serve")
	harness.StartAll(t, c)
	broker := rocketmq.Registration{Cluster: "c", Broker: "b", Addr: "239.4.4.4:10911", Topics: []string{"known", "t2"}}
	harness.MustCall(t, harness.Dial(t, refusing.Client), broker.Frame())
	harness.Put(t, refusing.Client, "key", "value")
	harness.Put(t, serving.Client, "key", "value") // a peer that acknowledges a write has applied it, so both peers now have the key and the route

	for _, n := range []*harness.Node{refusing, serving} {
		pauseAllBut(t, c, n)
		harness.Eventually(t, 20*time.Second, n.ID+" has no leader", func() error {
			return harness.Contains([]byte(harness.Query(t, n.Client, rocketmq.RouteOf("unknown")).Remark), "not ready")
		})
		if _, err := harness.Try(t, n.Client, rocketmq.RouteOf("known")); err != nil {
			t.Errorf("%s: a known route: %v", n.ID, err)
		}
		value := harness.Query(t, n.Client, rocketmq.GetKV(harness.Namespace, "key"))
		code, stdout, stderr := harness.Command(t, n, "kv", "get", harness.Namespace, "key")
		switch n {
		case refusing:
			if value.Code != rocketmq.SystemError || !strings.Contains(value.Remark, "no leader can be reached") || code != 3 || !strings.Contains(stderr, "--on-no-leader serve") {
				t.Errorf("%s: a known key: %+v; the command line: code %d, %s", n.ID, value, code, stderr)
			}
		case serving:
			if value.Fields["value"] != "value" || code != 0 || stdout != "value\n" || !strings.Contains(stderr, "this peer is isolated") {
				t.Errorf("%s: a known key: %+v; the command line: code %d, %s%s", n.ID, value, code, stdout, stderr)
			}
		}
		for _, other := range c.Nodes {
			harness.Signal(t, other, syscall.SIGCONT)
		}
		harness.AwaitReady(t, c.Nodes...)
	}
}

func pauseAllBut(t *testing.T, c *harness.Cluster, n *harness.Node) {
	t.Helper()
	for _, other := range c.Nodes {
		if other != n {
			harness.Signal(t, other, syscall.SIGSTOP)
		}
	}
}
