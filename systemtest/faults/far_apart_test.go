//go:build system || long

package faults

import (
	"errors"
	"strings"
	"testing"
	"time"

	"namesrv/systemtest/harness"
	"namesrv/systemtest/latency"
)

// TestPeersFarApart promises that three peers form a cluster and accept writes if each message between them takes 300
// ms. In the long form of the test, a fourth peer joins the cluster, and the leader is killed.
func TestPeersFarApart(t *testing.T) {
	harness.Parallel(t)
	checkFarApart(t, 300*time.Millisecond)
}

// TestPeersFarApartWithTLS promises that peers with a secret form a cluster and accept writes if each message takes 200
// ms. TLS adds a round trip to each new connection.
func TestPeersFarApartWithTLS(t *testing.T) {
	harness.Parallel(t)
	checkFarApart(t, 200*time.Millisecond, harness.SecretFlags(t)...)
}

func checkFarApart(t *testing.T, delay time.Duration, flags ...string) {
	flags = append(flags, "--raft-profile", "wan")
	c := harness.PrepareCluster(t, flags...)
	n4 := harness.PrepareNode(t, "n4", append(flags, "--bootstrap-expect", "0")...)
	var peers []string
	for _, n := range append(c.Nodes[:3:3], n4) {
		relay, err := latency.Start(n.Peer, delay)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(relay.Close)
		n.AddFlags("--peer-listen", n.Peer)
		n.Peer = relay.Addr()
		peers = append(peers, n.Peer)
	}
	for _, n := range c.Nodes {
		n.AddFlags("--join", strings.Join(peers[:3], ","))
	}
	harness.StartAll(t, c)
	harness.MustCommand(t, c.Nodes[0], "kv", "put", "ns", "key", "far")
	if !harness.Long() {
		return
	}
	harness.Launch(t, n4)
	awaitCommand(t, c.Nodes[0], "cluster", "join", n4.ID, n4.Peer)
	leader, followers := harness.Leader(t, c)
	leader.Kill()
	awaitCommand(t, followers[0], "kv", "put", "ns", "after", "far")
}

// awaitCommand repeats a namesrv command until it succeeds.
func awaitCommand(t *testing.T, at *harness.Node, args ...string) {
	t.Helper()
	harness.Eventually(t, time.Minute, strings.Join(args, " "), func() error {
		if code, _, stderr := harness.Command(t, at, args...); code != 0 {
			return errors.New(stderr)
		}
		return nil
	})
}
