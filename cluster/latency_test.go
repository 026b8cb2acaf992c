package cluster

import (
	"slices"
	"testing"
	"time"
)

// TestFarApart promises that peers with a network latency of 300 ms between them can form a cluster, admit a fourth
// peer, and replace a lost leader.
func TestFarApart(t *testing.T) {
	for name, secure := range map[string]bool{"TLS": true, "plain": false} {
		t.Run(name, simulated(func(t *testEnv) {
			nodes := farNodes(t, secure)
			eventuallyWithin(t, time.Minute, "a group of three", func() bool {
				return !slices.ContainsFunc(nodes[:3], func(n *testNode) bool { return !n.Status().Formed })
			})
			for _, n := range nodes[:3] {
				propose(t, n, "at "+n.cfg.NodeID)
			}
			leader, rest := leaderOf(t, nodes[:3]...)
			join(t, rest[0], nodes[3], false)
			wantVoters(t, leader, nodes...)
			leader.Close()
			left := append(rest, nodes[3])
			eventuallyWithin(t, time.Minute, "a new leader", func() bool { return slices.ContainsFunc(left, (*testNode).IsLeader) })
			eventuallyWithin(t, time.Minute, "a change through the new leader", func() bool {
				_, err := left[2].Propose(soon(t), []byte("after"))
				return err == nil
			})
			if _, err := left[0].Call(soon(t), "", []byte("report")); err != nil {
				t.Errorf("no answer from the new leader: %v", err)
			}
		}))
	}
}

// farNodes opens four nodes that dial from another site. The first three form a cluster.
func farNodes(t *testEnv, secure bool) []*testNode {
	t.Helper()
	t.network.SetRoundTrip(600 * time.Millisecond)
	far, ca := t.network.AddHost("far", 1).Start(), newAuthority(t)
	cfgs, nodes := founders(t)
	cfg, fourth := testConfig(t, "n4", listen(t))
	nodes = append(nodes, fourth)
	for i, cfg := range append(cfgs, cfg) {
		cfg.Network, cfg.Profile = far, WAN
		if secure {
			cfg.TLS = ca.config(t)
		}
		open(t, cfg, nodes[i])
	}
	return nodes
}
