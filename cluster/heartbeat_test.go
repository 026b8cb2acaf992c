package cluster

import (
	"slices"
	"sync/atomic"
	"testing"
)

// pausingMachine calls a function once, while it decodes the next command.
type pausingMachine struct {
	StateMachine
	onDecode atomic.Pointer[func()]
}

func (m *pausingMachine) Decode(command []byte) (any, error) {
	if f := m.onDecode.Swap(nil); f != nil {
		(*f)()
	}
	return m.StateMachine.Decode(command)
}

// TestHeartbeatOfTheNextLeader promises that a replaced leader logs no command in the term of its successor. The first
// heartbeat of the successor arrives while the old leader decodes a command. The old leader has the WAN profile, so it
// still takes itself for the leader at that time.
func TestHeartbeatOfTheNextLeader(t *testing.T) {
	simulate(t, func(t *testEnv) {
		machine := new(pausingMachine)
		nodes, rs := relayedThree(t, func(cfgs []Config) {
			machine.StateMachine = cfgs[0].StateMachine
			cfgs[0].StateMachine, cfgs[0].Profile = machine, WAN
		})
		old := nodes[0]
		rest := makeLeader(t, old, nodes)
		eventually(t, "all addresses are announced", func() bool { return len(old.Node.applier.Now().Peers) == 3 })
		propose(t, old, "before")
		eventually(t, "equal logs", func() bool {
			return rest[0].Applied() == old.raft().LastIndex() && rest[1].Applied() == old.raft().LastIndex()
		})
		term := old.raft().CurrentTerm()
		cutOff := func(exceptHeartbeats bool) {
			rs.set(func(p packet) fate {
				switch {
				case p.from != "n1" && p.to != "n1", exceptHeartbeats && p.beat && p.to == "n1":
					return pass
				case p.raft:
					return hold
				}
				return drop
			})
		}
		cutOff(false)
		leaderOf(t, rest...)
		deliverHeartbeat := func() {
			cutOff(true)
			eventually(t, "the old leader knows the new term", func() bool { return old.raft().CurrentTerm() > term })
		}
		machine.onDecode.Store(&deliverHeartbeat)
		if _, err := old.Propose(soon(t), []byte("only at n1")); err == nil {
			t.Error("a peer that is cut off has committed a command")
		}
		rs.set(nil)
		propose(t, rest[0], "after")
		eventually(t, "the old leader has caught up", func() bool { return slices.Contains(old.applier.All(), "after") })
		if got, want := old.applier.All(), rest[0].applier.All(); !slices.Equal(got, want) {
			t.Errorf("the old leader has applied %q, the others %q", got, want)
		}
	})
}
