package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// TestTransferToARestartedMember promises that a leader can hand over its leadership to a member that was restarted,
// although Raft still has dead connections to the member's former process.
func TestTransferToARestartedMember(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		next := rest[0]
		next.Close()
		next = reopen(t, next)
		propose(t, next, "it is back")
		if _, err := leader.Transfer(soon(t), next.cfg.NodeID); err != nil {
			t.Error(err)
		}
		eventually(t, "the restarted member leads", next.IsLeader)
	})
}

// TestLeadershipPassesByAMemberThatHangs promises that a hanging member neither becomes the leader nor delays writes.
func TestLeadershipPassesByAMemberThatHangs(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, rs := relayedThree(t, nil)
		leader, rest := leaderOf(t, nodes...)
		hung := rest[0]
		rs.set(func(p packet) fate {
			if p.from == hung.cfg.NodeID || p.to == hung.cfg.NodeID {
				return hold
			}
			return pass
		})
		propose(t, leader, "while one hangs")
		began := time.Now()
		res, err := leader.Transfer(soon(t), hung.cfg.NodeID)
		if !errors.Is(err, ErrRefused) {
			t.Errorf("transfer to the one that hangs: %+v, %v", res, err)
		}
		propose(t, leader, "after a transfer that failed")
		if res, err = leader.Transfer(soon(t), ""); err != nil || res.Member != rest[1].MemberID() {
			t.Errorf("transfer: %+v, %v, want to %s", res, err, rest[1].MemberID())
		}
		eventually(t, "the other leads", rest[1].IsLeader)
		propose(t, rest[1], "at the next leader")
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("all that took %v", took)
		}
	})
}

// TestTimeoutNowIsGivenUp promises that the leader soon accepts commands again after it has tried to hand over its
// leadership to a member that does not answer. Raft refuses commands while it waits for the response to its TimeoutNow
// request.
func TestTimeoutNowIsGivenUp(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, rs := relayedThree(t, nil)
		leader, rest := leaderOf(t, nodes...)
		hung := rest[0]
		rs.set(func(p packet) fate {
			if p.raft && p.to == hung.cfg.NodeID {
				return hold // hold back Raft's messages to this member, but no others
			}
			return pass
		})
		began := time.Now()
		if _, err := leader.Transfer(soon(t), hung.cfg.NodeID); err == nil {
			t.Error("a member that hears nothing leads")
		}
		propose(t, leader, "after a transfer that failed")
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("writes stood still for %v", took)
		}
	})
}

// TestTransferToADeadMember promises that repeated transfers to a member that is down are refused, and stop no changes.
func TestTransferToADeadMember(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		rest[0].Close()
		term := leader.raft().CurrentTerm()
		for i := range 3 {
			propose(t, leader, fmt.Sprint("before transfer ", i))
			if _, err := leader.Transfer(soon(t), rest[0].cfg.NodeID); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "is unreachable") {
				t.Errorf("transfer %d: %v", i, err)
			}
		}
		propose(t, leader, "after the transfers")
		if now := leader.raft().CurrentTerm(); now != term {
			t.Errorf("the term has changed from %d to %d", term, now)
		}
	})
}

// TestStuckLeaderGivesUp promises that a leader hands over to another voter if a failed transfer keeps its Raft from
// logging entries. The test calls Raft directly, because Node.Transfer refuses the dead member. Raft stays in this state
// in later terms, so the test also makes the stuck member the leader again.
func TestStuckLeaderGivesUp(t *testing.T) {
	defer allowBlockedGoroutines()
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		stuck, rest := leaderOf(t, nodes...)
		dead, other := rest[0], rest[1]
		dead.Close()
		for i := 0; ; i++ { // Raft hangs at the second transfer that finds it dialling the dead member
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			_, err := stuck.Propose(ctx, []byte("before a transfer"))
			cancel()
			if err != nil {
				break
			}
			if i == 10 {
				t.Fatal("Raft does not hang any more: is giveUpLeadership still needed?")
			}
			_ = stuck.raft().LeadershipTransferToServer(raft.ServerID(dead.MemberID()), raft.ServerAddress(dead.cfg.Advertise)).Error()
		}
		other.Close()
		eventually(t, "the leader has lost its majority", func() bool { return stuck.raft().State() != raft.Leader })
		other = reopen(t, other)
		eventually(t, "the other voter leads", other.IsLeader)
		propose(t, stuck, "after the restart")

		term := other.raft().CurrentTerm()
		if _, err := other.Transfer(soon(t), stuck.cfg.NodeID); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the other voter leads again", func() bool { return other.IsLeader() && other.raft().CurrentTerm() > term })
		propose(t, stuck, "after giving up")
	})
}

// allowBlockedGoroutines recovers from the panic with which synctest reports goroutines that outlive a test. TestMain
// still checks which goroutines they are.
func allowBlockedGoroutines() {
	if r := recover(); r != nil && !strings.Contains(fmt.Sprint(r), "blocked goroutines remain") {
		panic(r)
	}
}
