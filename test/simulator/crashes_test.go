package simulator

import (
	"fmt"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// These tests kill a peer between two disk writes that Raft treats as one.

func (s story) transfer(from, to *peer) {
	s.postAt(from, "/v1/leader", `{"to":"`+to.name+`"}`)
	s.check(to.becomesLeader(), "%s does not lead", to)
}

// readsValue waits until a peer can read a key, and checks how its value begins.
func (s story) readsValue(p *peer, namespace, key, want string) {
	var got reply
	s.within(30, p.name+" serves KV reads", func() bool {
		got = p.client.call(p, rocketmq.GetKV(namespace, key))
		return got.Frame != nil && (got.isOK() || got.Code == rocketmq.QueryNotFound)
	})
	s.check(got.isOK() && strings.HasPrefix(got.Fields["value"], want), "%s has lost %s/%s: %s", p, namespace, key, got)
}

// TestTornVote kills a peer between the two writes of its vote. Its vote in an earlier term must not count for the new
// one, because Raft repeats a vote without comparing the logs.
func TestTornVote(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		voter, leader, stale := s.peers[0], s.peers[1], s.peers[2]
		s.transfer(voter, stale) // n0 votes for n2, and misses the next election
		restart := s.stopPeer(voter)
		s.transfer(stale, leader)
		s.wait(40) // until the request for its vote is given up
		restart()
		s.awaitReady(s.peers...)
		s.wait(2)

		s.begin(Narrow(leader.name, stale.name)) // n2 misses a write
		s.check(leader.put("torn", "key", "acknowledged"+padding).isOK(), "the write has failed")
		s.wait(0.01)
		s.begin(Crash(leader.name))
		for range 3 { // the current term, and the two halves of the vote
			voter.awaitDiskWrite()
		}
		s.begin(Crash(voter.name))()
		s.readsValue(stale, "torn", "key", "acknowledged")
		s.end()
	})
}

// TestCrashWhileTheLogIsReplaced has a deposed leader whose uncommitted entries give way to those of its successor, or
// to a snapshot. It is killed before each of the writes that this takes, and must then be able to lead with all data.
func TestCrashWhileTheLogIsReplaced(t *testing.T) {
	for name, missed := range map[string]int{"by entries": 1, "by a snapshot": 25} {
		t.Run(name, func(t *testing.T) {
			layout := Layout{Voters: 3, Groups: []Group{{}}, SnapshotBytes: 8_000}
			playStory(t, layout, 10, func(s story) {
				for writes := 1; writes <= 5 && s.ctx.Err() == nil; writes++ {
					s.crashDuringRepair(missed, writes)
				}
				s.end()
			})
		})
	}
}

// crashDuringRepair kills a returning leader that has missed some entries, just before the given one of its writes.
func (s story) crashDuringRepair(missed, writes int) {
	old, others := s.roles("leader")
	heal := s.begin(Isolate(old.name))
	for i := range 40 { // one batch, which ends after the snapshot
		s.spawn(func() { old.put("uncommitted", fmt.Sprint(i), padding) })
	}
	s.awaitIsolated(old)
	s.wait(1)
	restart := s.begin(Crash(old.name))
	value := fmt.Sprint("round ", writes)
	for range missed {
		s.check(others[0].put("replaced", "key", value+padding).isOK(), "a write has failed")
	}
	heal()
	restart()
	for range writes {
		old.awaitDiskWrite()
	}
	s.begin(Crash(old.name))()
	s.readsValue(old, "replaced", "key", value)
	s.transfer(others[0], old)
	s.readsValue(others[1], "replaced", "key", value)
}
