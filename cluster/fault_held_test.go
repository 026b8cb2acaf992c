package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/transport"
)

// stubborn is a Profile with a long leader lease. A leader that is cut off from the other members then still acts as
// the leader, like one whose process was paused.
var stubborn = Profile{Heartbeat: 20 * time.Second, Election: 20 * time.Second, Lease: 20 * time.Second, RoundTrip: LAN.RoundTrip}

// TestResponsesHeldBackConfirmNothing promises that a former leader returns no read index and commits nothing while it
// does not know yet that another leader was elected. This must be true even if the voters' answers to its earlier
// requests and heartbeats arrive late.
func TestResponsesHeldBackConfirmNothing(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, rs := relayedThree(t, func(cfgs []Config) { cfgs[0].Profile = stubborn })
		old := nodes[0]
		rest := makeLeader(t, old, nodes)
		propose(t, old, "before")
		if _, err := old.ReadIndex(soon(t)); err != nil {
			t.Fatal(err)
		}

		// The voters get the requests of the leader, but their responses are delayed.
		rs.set(func(p packet) fate {
			if p.from == "n1" && p.response && (p.raft || p.msg == transport.KindTerm) {
				return hold
			}
			return pass
		})
		first := make(chan error, 1)
		go func() { first <- readIndexOnce(old) }()
		for _, n := range rest {
			eventually(t, "answers of "+n.cfg.NodeID+" held", func() bool {
				id := n.cfg.NodeID
				return rs.countPackets(hold, packet{from: "n1", to: id, response: true, msg: transport.KindTerm}) > 0 &&
					rs.countPackets(hold, packet{from: "n1", to: id, response: true, raft: true}) > 0
			})
		}

		// Cut off the leader, so that the others elect a new one.
		rs.set(func(p packet) fate {
			switch {
			case p.from != "n1" && p.to != "n1":
				return pass
			case p.raft || p.response && p.msg == transport.KindTerm:
				return hold
			}
			return drop
		})
		leaderOf(t, rest...)
		propose(t, rest[0], "new")
		if err := <-first; err == nil {
			t.Fatal("a read index without an answer")
		}
		if old.raft().State() != raft.Leader {
			t.Fatal("the old leader noticed: this is not the schedule that was meant")
		}
		never, err := applier.NewEntry(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_APP, Payload: []byte("never")})
		if err != nil {
			t.Fatal(err)
		}
		refused := make(chan error, 1)
		go func() { // Propose would forward the command to the new leader if the old one steps down before it has logged it
			_, _, err := old.writes.Commit(soon(t), never)
			refused <- err
		}()

		// Let the old leader ask the voters for their terms again, to get a new read index. While it waits, deliver the
		// delayed answers to its earlier requests.
		queried := rs.countPackets(drop, packet{from: "n1", to: "n2", msg: transport.KindTerm})
		second := make(chan error, 1)
		go func() { second <- readIndexOnce(old) }()
		eventually(t, "the question is under way", func() bool {
			return rs.countPackets(drop, packet{from: "n1", to: "n2", msg: transport.KindTerm}) > queried
		})
		rs.set(func(p packet) fate {
			switch {
			case p.from != "n1" && p.to != "n1", p.from == "n1" && p.response:
				return pass
			case p.raft:
				return hold
			}
			return drop
		})
		rs.sendDelayed()
		if err := <-second; err == nil {
			t.Error("a read index from old answers, which misses what the others have committed since")
		}

		rs.set(nil)
		eventually(t, "the old leader has what it missed", func() bool {
			_, err := old.ReadIndex(soon(t))
			return err == nil && slices.Contains(old.applier.All(), "new")
		})
		if err := <-refused; err == nil {
			t.Error("the replaced leader acknowledged a command")
		}
		for _, n := range nodes {
			if slices.Contains(n.applier.All(), "never") {
				t.Errorf("%s applied what the replaced leader took", n.cfg.NodeID)
			}
		}
	})
}

// TestForwardedCommandWithoutAResponse promises that a follower forwards a command to the leader only once, even if the
// request or the response is lost or delayed. The outcome is then unknown, unless the follower has applied it.
func TestForwardedCommandWithoutAResponse(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, rs := relayedThree(t, nil)
		tests := []struct {
			name     string
			response bool
			fate     fate
			applied  bool // whether the command is applied once the connection works again
		}{
			{"request held past its time", false, hold, false},
			{"request lost", false, drop, false},
			{"answer held", true, hold, true},
			{"answer lost", true, drop, true},
		}
		for i, tt := range tests {
			t.Log(tt.name)
			leader, rest := leaderOf(t, nodes...)
			asker, command := rest[i%2], fmt.Sprint("command ", i)
			rs.set(func(p packet) fate {
				if p.from == asker.cfg.NodeID && p.msg == transport.KindPropose && p.response == tt.response {
					return tt.fate
				}
				return pass
			})
			ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
			_, err := asker.Propose(ctx, []byte(command))
			cancel()
			if isFoundInLog := err == nil && tt.applied; !isFoundInLog && !errors.Is(err, ErrUnknownOutcome) {
				t.Errorf("%v, want an unknown outcome", err)
			}
			rs.set(nil)
			rs.sendDelayed()
			propose(t, asker, fmt.Sprint("after ", i)) // this command uses the same connection as the forwarded one
			want := 0
			if tt.applied {
				want = 1
			}
			if n := countOf(leader.applier.All(), command); n != want {
				t.Errorf("applied %d times, want %d", n, want)
			}
		}
	})
}

func countOf(all []string, want string) (n int) {
	for _, s := range all {
		if s == want {
			n++
		}
	}
	return n
}
