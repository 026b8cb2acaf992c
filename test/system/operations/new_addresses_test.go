//go:build system || long

package operations

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestAllPeersWithNewAddresses promises that a cluster keeps its data if all peers stop, and start again with new
// addresses for the connections between them. The flag --join of each peer lists the new addresses.
func TestAllPeersWithNewAddresses(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	harness.MustCommand(t, c.Nodes[0], "kv", "put", "ns", "before", "one")
	c.Stop()
	var addrs []string
	for i, n := range c.Nodes {
		_, port, err := net.SplitHostPort(n.Peer)
		if err != nil {
			t.Fatal(err)
		}
		n.Peer = net.JoinHostPort(fmt.Sprintf("127.0.0.%d", i+11), port)
		addrs = append(addrs, n.Peer)
	}
	for _, n := range c.Nodes {
		n.AddFlags("--join", strings.Join(addrs, ","))
	}
	harness.StartAll(t, c)
	for _, n := range c.Nodes {
		harness.CheckWords(t, harness.MustCommand(t, n, "kv", "get", "ns", "before"), "one")
	}
	harness.MustCommand(t, c.Nodes[2], "kv", "put", "ns", "after", "two")
	harness.Eventually(t, 20*time.Second, "new addresses in the list of members", func() error {
		members, err := c.Nodes[0].Members(t.Context())
		if err != nil {
			return err
		}
		for i, m := range members {
			if m.Peer != addrs[i] {
				return fmt.Errorf("%s is listed at %s", m.ID, m.Peer)
			}
		}
		return nil
	})
}
