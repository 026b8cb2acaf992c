package cluster

import (
	"errors"
	"strings"
	"testing"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/writes"
	"namesrv/cluster/transport"
)

// TestLeaderRefusesWhatItCannotApply promises that the leader logs no entry that it cannot apply, whoever sends it.
// Such an entry would stop all peers.
func TestLeaderRefusesWhatItCannotApply(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		propose(t, leader, "before")
		eventually(t, "all addresses are announced", func() bool { return len(leader.Node.applier.Now().Peers) == 3 })
		last := leader.raft().LastIndex()

		for _, n := range []*testNode{leader, rest[0]} {
			if _, err := n.Propose(soon(t), []byte("unknown")); !errors.Is(err, ErrInvalidEntry) || !strings.Contains(err.Error(), "unknown command") {
				t.Errorf("a command at %s: %v, want ErrInvalidEntry with the reason", n.cfg.NodeID, err)
			}
		}
		other := mustMarshal(t, &clusterpb.Peer{Member: leader.MemberID(), Client: "elsewhere:1"})
		long := mustMarshal(t, &clusterpb.Peer{Member: rest[0].MemberID(), Client: strings.Repeat("x", writes.MaxPeerEntry)})
		for name, raw := range map[string][]byte{
			"unknown kind, in four bytes": {8, 1, 16, 77},
			"no envelope":                 {0xff, 0xff},
			"nothing":                     {},
			"newer version":               mustMarshal(t, &clusterpb.Envelope{Version: 9, Kind: clusterpb.Envelope_KIND_APP}),
			"unknown command":             mustMarshal(t, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_APP, Payload: []byte("unknown")}),
			"damaged addresses":           mustMarshal(t, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_PEER, Payload: []byte{0xff}}),
			"addresses of another member": mustMarshal(t, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_PEER, Payload: other}),
			"endless addresses":           mustMarshal(t, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_PEER, Payload: long}),
			"feature level beyond this":   mustMarshal(t, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_LEVEL, Payload: []byte{8, 7}}),
			"first entry of a term":       mustMarshal(t, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_NOOP, Member: rest[0].MemberID()}),
			"unknown kind":                mustMarshal(t, &clusterpb.Envelope{Version: 1, Kind: 99}),
		} {
			a, err := rest[0].network.Call(soon(t), leader.MemberID(), leader.cfg.Advertise, transport.KindPropose, raw)
			if err != nil || a.Status != transport.StatusInvalid || len(a.Payload) == 0 {
				t.Errorf("%s: status %d %q, %v; want a refusal with the reason", name, a.Status, a.Payload, err)
			}
		}
		if now := leader.raft().LastIndex(); now != last {
			t.Errorf("the log grew from %d to %d", last, now)
		}
		for _, n := range nodes {
			propose(t, n, "after, at "+n.cfg.NodeID)
		}
	})
}
