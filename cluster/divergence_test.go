package cluster

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// TestRestoredServerFollowsNoOtherHistory promises that a restored server neither follows nor stops if its log ends at the
// same index and term as that of members which do not know yet that their last entries are committed.
func TestRestoredServerFollowsNoOtherHistory(t *testing.T) {
	simulate(t, func(t *testEnv) {
		first, joined, before := grownCluster(t)
		for range 5 {
			propose(t, first, "abandoned")
		}
		term, last := first.lastEntry()
		for _, n := range joined {
			catchUp(t, n)
			crashed, _ := copyMember(t, n) // a graceful shutdown would store the commit index
			n.cfg.DataDir = crashed.DataDir
		}
		for _, n := range append(joined, first) {
			n.Close()
		}
		first.cfg.DataDir = before
		restored := reopen(t, first)
		eventually(t, "the only voter leads", restored.IsLeader)
		for restored.state.LastIndex() < last {
			propose(t, restored, "alone")
		}
		if got := restored.state.Term(); got != term {
			t.Fatalf("term %d, want %d for the second time", got, term)
		}
		leader, _ := leaderOf(t, reopen(t, joined[0]), reopen(t, joined[1]))
		propose(t, leader, "elsewhere")
		select {
		case err := <-restored.fatal:
			t.Fatal(err)
		case <-time.After(time.Minute):
		}
		if !restored.IsLeader() || slices.Contains(restored.applier.All(), "elsewhere") {
			t.Errorf("it follows the other history: %q", restored.applier.All())
		}
		if len(restored.RivalClusters()) == 0 {
			t.Error("the other leader is not reported")
		}
	})
}

// TestEntryBeforeARequestIsCompared covers a connection whose handshake was before the histories diverged.
func TestEntryBeforeARequestIsCompared(t *testing.T) {
	simulate(t, func(t *testEnv) {
		leader, rest := leaderOf(t, three(t)...)
		follower := rest[0]
		time.Sleep(time.Second) // until all members have announced themselves
		catchUp(t, follower)
		term, last := leader.lastEntry()
		send := func() error {
			req := &raft.AppendEntriesRequest{
				ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.MemberID()), Addr: []byte(leader.cfg.Advertise),
				Term: term, PrevLogEntry: last, PrevLogTerm: term,
			}
			return leader.state.running.Load().transport.AppendEntries(raft.ServerID(follower.MemberID()),
				raft.ServerAddress(follower.cfg.Advertise), req, new(raft.AppendEntriesResponse))
		}
		if err := send(); err != nil {
			t.Fatalf("with the same history: %v", err)
		}

		rt := follower.state.running.Load()
		var entry raft.Log
		if err := rt.store.GetLog(last, &entry); err != nil {
			t.Fatal(err)
		}
		entry.AppendedAt = entry.AppendedAt.Add(time.Minute)
		if err := rt.store.StoreLog(&entry); err != nil {
			t.Fatal(err)
		}
		//lint:ignore SA1019 see loggedPrefix
		oldRelease := &raft.AppendEntriesRequest{Leader: []byte(leader.cfg.Advertise), Term: term, PrevLogEntry: last, PrevLogTerm: term}
		if err := checkEntries(rt, oldRelease, follower.stopper); err != nil {
			t.Fatalf("without a timestamp: %v", err)
		}
		if send() == nil {
			t.Fatal("the follower accepts a request after another entry")
		}
		if err, ok := errors.AsType[*Error](<-follower.fatal); !ok || err.Reason != Contradicted {
			t.Errorf("%v, want %q", err, Contradicted)
		}
	})
}
