//go:build system || long

package hostile

import (
	"crypto/tls"
	"testing"
	"time"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/transport"
	"namesrv/test/system/harness"
)

// TestFormingClusterCannotBeCaptured promises that an attacker without the secret cannot take over peers that wait to
// form a cluster. The attacker uses the address of the missing third peer, and admits the other two to its own cluster.
func TestFormingClusterCannotBeCaptured(t *testing.T) {
	harness.Parallel(t)
	admit := marshal(t, &clusterpb.Admit{Cluster: "captured"})
	c := harness.PrepareCluster(t, harness.SecretFlags(t)...)
	waiting, missing := c.Nodes[:2], c.Nodes[2]
	open := harness.PrepareCluster(t).Nodes[0] // this peer has no secret, and shows that the attack works
	targets := append([]*harness.Node{open}, waiting...)
	for _, n := range targets {
		harness.Launch(t, n)
		harness.Eventually(t, 20*time.Second, n.ID+" waits for the other peers", func() error {
			return harness.Contains([]byte(harness.Log(t, n)), "not in a cluster yet")
		})
	}
	for _, conf := range []*tls.Config{nil, foreignTLS(t)} {
		attacker := new(fakePeer)
		attacker.start(t, missing.Peer, conf)
		for _, n := range targets {
			_, err := attacker.network.CallAddress(harness.Context(t, 20*time.Second), n.Peer, transport.KindAdmit, admit)
			if captured, want := identityOf(t, n).UUID != "", n == open; captured != want {
				t.Fatalf("the peer at %s was captured: %t, want %t (%v)", n.Peer, captured, want, err)
			}
		}
		attacker.network.Close()
	}
	harness.Start(t, missing)
	harness.AwaitVoters(t, missing, c.Nodes...)
	for _, n := range c.Nodes {
		harness.Put(t, n.Client, n.ID, "kept")
	}
}
