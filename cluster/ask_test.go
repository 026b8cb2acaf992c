package cluster

import (
	"context"
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/transport"
)

// TestMemberIsReachedThroughAnother promises that Call works if the connection to the receiver is cut, in one or both
// directions, as long as a third member reaches both. The receiver is told the member ID of the original sender, not
// that of the third member.
func TestMemberIsReachedThroughAnother(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, rs := relayedThree(t, nil)
		leader, rest := leaderOf(t, nodes...)
		tests := []struct {
			name   string
			lost   func(p packet, from, to string) bool // selects the packets that are lost; from and to are the node IDs of the sender and the receiver
			passed bool
		}{
			{"nothing is cut", func(packet, string, string) bool { return false }, true},
			{"both ways", func(p packet, from, to string) bool {
				return p.from == from && p.to == to || p.from == to && p.to == from
			}, true},
			{"requests are lost", func(p packet, from, to string) bool { return p.from == from && p.to == to && !p.response }, true},
			{"responses are lost", func(p packet, from, to string) bool { return p.from == from && p.to == to && p.response }, true},
			{"sender is cut off from all", func(p packet, from, _ string) bool { return p.from == from || p.to == from }, false},
		}
		for _, tt := range tests {
			for _, way := range []struct {
				name             string
				sender, receiver *testNode
				member           string
				unreachable      error
			}{
				{"to the leader", rest[0], leader, "", ErrNoLeader},
				{"between followers", rest[0], rest[1], rest[1].MemberID(), ErrUnreachable},
			} {
				t.Log(tt.name + " " + way.name)
				rs.set(func(p packet) fate {
					switch {
					case !tt.lost(p, way.sender.cfg.NodeID, way.receiver.cfg.NodeID):
						return pass
					case p.raft:
						return hold
					}
					return drop
				})
				query := func() (string, error) {
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					out, err := way.sender.Call(ctx, way.member, []byte("hello"))
					return string(out), err
				}
				if !tt.passed {
					if out, err := query(); !errors.Is(err, way.unreachable) {
						t.Errorf("%q, %v; want %v", out, err, way.unreachable)
					}
					continue
				}
				want := way.sender.MemberID() + " says hello to " + way.receiver.cfg.NodeID
				eventually(t, "an answer", func() bool {
					out, err := query()
					if err == nil && out != want {
						t.Errorf("%q, want %q", out, want)
					}
					return err == nil
				})
			}
		}
	})
}

// TestAskingStoppedMemberFailsAtOnce promises that Call fails immediately, and not only at its deadline, if the port of
// the receiver refuses connections.
func TestAskingStoppedMemberFailsAtOnce(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		if _, err := leader.Call(soon(t), rest[0].MemberID(), nil); err != nil { // open a connection, because the test needs one that breaks when the member stops
			t.Fatal(err)
		}
		rest[0].Close()
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := leader.Call(ctx, rest[0].MemberID(), nil); !errors.Is(err, ErrUnreachable) {
			t.Errorf("%v, want %v", err, ErrUnreachable)
		}
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("it took %v", took)
		}
	})
}

// TestAskOneself promises that a node can send messages to itself, by its member ID or as the current leader.
func TestAskOneself(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n, _ := leaderOf(t, single(t))
		for _, member := range []string{"", n.MemberID()} {
			if out, err := n.Call(t.Context(), member, []byte("hello")); string(out) != n.MemberID()+" says hello to n1" {
				t.Errorf("%q: %q, %v", member, out, err)
			}
		}
	})
}

// TestMessagesFromStrangers promises that a node does not answer messages whose sender is not a member.
func TestMessagesFromStrangers(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		raw, err := proto.Marshal(&clusterpb.Message{From: "stranger", Payload: []byte("hello")})
		if err != nil {
			t.Fatal(err)
		}
		r, err := rest[0].network.Call(soon(t), leader.MemberID(), leader.cfg.Advertise, transport.KindMessage, raw)
		if err != nil || r.Status != transport.StatusForbidden {
			t.Errorf("status %d, %q, %v; want %d", r.Status, r.Payload, err, transport.StatusForbidden)
		}
	})
}
