//go:build system || long

package faults

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
	"namesrv/test/system/latency"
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
	delayPeers(t, c, delay, n4)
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

// delayPeers puts a relay in front of each peer port. The delay applies to each direction.
func delayPeers(t *testing.T, c *harness.Cluster, delay time.Duration, newcomers ...*harness.Node) {
	var peers []string
	for _, n := range slices.Concat(c.Nodes, newcomers) {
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
		n.AddFlags("--join", strings.Join(peers[:len(c.Nodes)], ","))
	}
}

// TestTransferAcrossRegions promises that every transfer reaches its target at the round trips that the LAN profile
// allows. The peers use TLS, which makes new connections slowest.
func TestTransferAcrossRegions(t *testing.T) {
	for _, roundTrip := range harness.ShortOrLong([]time.Duration{150}, []time.Duration{150, 240}) {
		roundTrip *= time.Millisecond
		t.Run(roundTrip.String(), func(t *testing.T) {
			c := harness.PrepareCluster(t, harness.SecretFlags(t)...)
			delayPeers(t, c, roundTrip/2)
			harness.StartAll(t, c)
			for i := range harness.ShortOrLong(2, 20) {
				harness.AwaitReady(t, c.Nodes...)
				_, followers := harness.Leader(t, c)
				target := followers[i/2%2]
				harness.MustCommand(t, c.Nodes[i%3], "cluster", "transfer", target.ID)
				if leader, _ := harness.Leader(t, c); leader != target {
					t.Fatalf("transfer %d: %s leads, want %s", i+1, leader.ID, target.ID)
				}
			}
		})
	}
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
