package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// TestSparseWritesReachFollowersAtOnce promises that followers quickly apply a new log entry even if no other entry
// follows. With Raft's default settings, followers would learn only after 50 to 100 ms that the entry is committed, and
// all reads at followers would wait for that.
func TestSparseWritesReachFollowersAtOnce(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		const enough = 40 * time.Millisecond
		var all []time.Duration
		for i := range 21 {
			propose(t, leader, fmt.Sprint("sparse ", i))
			index, began := leader.Applied(), time.Now()
			if err := rest[i%2].Node.applier.Applied.Wait(soon(t), index); err != nil {
				t.Fatal(err)
			}
			all = append(all, time.Since(began))
			time.Sleep(120 * time.Millisecond) // wait for longer than all of Raft's timers
		}
		slices.Sort(all)
		t.Logf("a follower trails an acknowledged write by %v (median), %v (worst)", all[len(all)/2], all[len(all)-1])
		if all[len(all)/2] >= enough {
			t.Errorf("median %v, want below %v", all[len(all)/2], enough)
		}
	})
}

// TestReadIndexAfterInternalEntries promises that ReadIndex does not wait for ever if the newest log entry is one of
// Raft's own entries, which Raft does not pass to the state machine.
func TestReadIndexAfterInternalEntries(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		confirmed := func(t *testEnv) {
			t.Helper()
			for _, n := range nodes {
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				if _, err := n.ReadIndex(ctx); err != nil {
					t.Errorf("%s: %v", n.cfg.NodeID, err)
				}
				cancel()
			}
		}
		t.Log("election")
		leader, rest := leaderOf(t, nodes...)
		_ = leader.PrepareShutdown(soon(t))
		leaderOf(t, append(rest, leader)...)
		confirmed(t)
		t.Log("configuration")
		leader, _ = leaderOf(t, nodes...)
		r := leader.raft()
		if err := r.AddNonvoter("ghost-0", hostIP+":1", 0, 5*time.Second).Error(); err != nil {
			t.Fatal(err)
		}
		confirmed(t)
		if err := r.RemoveServer("ghost-0", 0, 5*time.Second).Error(); err != nil {
			t.Fatal(err)
		}
		confirmed(t)
	})
}

// TestNonVotersConfirmNothing promises that a leader that reaches no other voter gets no read index, even if it reaches
// members without a vote. raft.VerifyLeader would also count these members.
func TestNonVotersConfirmNothing(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, rs := relayedThree(t, func(cfgs []Config) { cfgs[0].Profile = stubborn })
		old := nodes[0]
		rest := makeLeader(t, old, nodes)
		propose(t, old, "before")
		unvoted, voter := rest[0], rest[1].cfg.NodeID
		if err := old.raft().DemoteVoter(raft.ServerID(unvoted.MemberID()), 0, 5*time.Second).Error(); err != nil {
			t.Fatal(err)
		}
		if _, err := old.ReadIndex(soon(t)); err != nil {
			t.Fatal(err)
		}
		// Of the three members, one has no vote now. Cut the connection between the leader and the other voter.
		rs.set(func(p packet) fate {
			switch {
			case p.from != voter && p.to != voter:
				return pass
			case p.raft:
				return hold
			}
			return drop
		})
		if err := readIndexOnce(old); err == nil {
			t.Error("a read index from a member without a vote")
		}
	})
}

// TestDelaysAndReordering promises that ReadIndex is correct even if messages are delayed and reordered: after it returns,
// the peer has applied everything that any peer had acknowledged before the call.
func TestDelaysAndReordering(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, rs := relayedThree(t, nil)
		rs.mu.Lock()
		rs.delay = 15 * time.Millisecond
		rs.mu.Unlock()
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		var wg sync.WaitGroup
		var acked, checked atomic.Int64
		for w, n := range nodes {
			other := nodes[(w+1)%3]
			wg.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					command := fmt.Sprintf("w%d-%d", w, i)
					if _, err := n.Propose(soon(t), []byte(command)); err != nil {
						continue
					}
					acked.Add(1)
					if _, err := other.ReadIndex(soon(t)); err != nil {
						continue
					}
					checked.Add(1)
					if !slices.Contains(other.applier.All(), command) {
						t.Errorf("ReadIndex of %s returned without %s, which %s had acknowledged", other.cfg.NodeID, command, n.cfg.NodeID)
					}
				}
			})
		}
		for ctx.Err() == nil { // change the leader from time to time during the test
			time.Sleep(700 * time.Millisecond)
			if leader, _ := leaderOf(t, nodes...); leader != nil {
				_ = leader.PrepareShutdown(soon(t))
			}
		}
		wg.Wait()
		t.Logf("%d commands acknowledged, %d looked for at another peer", acked.Load(), checked.Load())
		if checked.Load() == 0 {
			t.Error("nothing was checked")
		}
	})
}

// TestCloseDoesNotWaitForAPeerThatIsSilent promises that Close is fast even if a message to another member gets no response.
// Service managers kill a process that takes too long to stop.
func TestCloseDoesNotWaitForAPeerThatIsSilent(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, rs := relayedThree(t, func(cfgs []Config) { cfgs[0].Profile = stubborn }) // n1 must remain the leader
		leader := nodes[0]
		rest := makeLeader(t, leader, nodes)
		silent := rest[0].cfg.NodeID
		rs.set(func(p packet) fate {
			if p.raft && (p.from == silent || p.to == silent) {
				return hold
			}
			return pass
		})
		propose(t, leader, "while one is silent")
		eventually(t, "something is on its way", func() bool {
			// If a request has passed just before the silence, its response is held, and the leader sends nothing more.
			request := packet{from: leader.cfg.NodeID, to: silent, raft: true}
			response := request
			response.response = true
			return rs.countPackets(hold, request)+rs.countPackets(hold, response) > 0
		})
		began := time.Now()
		if err := leader.Close(); err != nil {
			t.Error(err)
		}
		took := time.Since(began)
		t.Logf("closed in %v", took.Round(time.Millisecond))
		if took > 5*time.Second {
			t.Errorf("closed only after %v", took)
		}
	})
}
