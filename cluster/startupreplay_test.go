package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/disk"
)

// awaitSaved waits until a node has stored its applied index.
func awaitSaved(t *testEnv, n *testNode) {
	t.Helper()
	catchUp(t, n)
	index := n.Applied()
	eventually(t, "the applied index is stored", func() bool { p, _ := n.dir.Applied(); return p.Index >= index })
}

func closeAll(t *testEnv, nodes ...*testNode) {
	t.Helper()
	for _, n := range nodes {
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestReplayWithoutALeader promises that a member that restarts alone applies its committed entries, and knows the
// members. It may take a snapshot in this state, and applies nothing twice when the others return.
func TestReplayWithoutALeader(t *testing.T) {
	simulate(t, func(t *testEnv) {
		checkReplayWithoutALeader(t, 2)
	})
}

// commitBatches commits full batches of entries.
func commitBatches(t *testEnv, nodes []*testNode, batches int) {
	t.Helper()
	leader, _ := leaderOf(t, nodes...)
	for batch := range batches {
		var last raft.ApplyFuture
		for i := range maxAppendEntries {
			last = leader.raft().Apply(lostEntry(t, batch*maxAppendEntries+i), 0)
		}
		if err := last.Error(); err != nil {
			t.Fatal(err)
		}
	}
}

func checkReplayWithoutALeader(t *testEnv, batches int) {
	nodes := three(t)
	commitBatches(t, nodes, batches)
	_, rest := leaderOf(t, nodes...)
	awaitSaved(t, rest[0])
	want := rest[0].applier.All()
	closeAll(t, nodes...)

	isolated := reopen(t, rest[0])
	eventually(t, "the log is applied", isolated.HasLastKnownState)
	if got := isolated.applier.All(); !slices.Equal(got, want) {
		t.Fatalf("%d commands after the restart, want %d", len(got), len(want))
	}
	if s := isolated.Status(); isolated.HasBeenUpToDate() || s.Voters != 3 || s.Leader != "" || s.LastContact >= 0 || len(isolated.KnownMembers()) != 3 {
		t.Errorf("has been current: %v, %+v", isolated.HasBeenUpToDate(), s)
	}
	if err := isolated.raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	closeAll(t, isolated)
	isolated, other := reopen(t, isolated), reopen(t, rest[1])
	eventually(t, "both logs are applied", func() bool { return len(other.applier.All()) >= len(want) })
	leaderOf(t, isolated, other)
	propose(t, isolated, "after")
	propose(t, other, "last")
	want = append(want, "after", "last")
	for _, n := range []*testNode{isolated, other} {
		eventually(t, "each command is applied once", func() bool { return slices.Equal(n.applier.All(), want) })
	}
}

// TestReplayIgnoresAnUndoneRemoval promises that a member that restarts alone serves, although its log once removed it.
func TestReplayIgnoresAnUndoneRemoval(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		awaitSaved(t, rest[0])
		closeAll(t, rest[0])
		removeUnchecked(t, rest[0], nodes...)
		commitBatches(t, []*testNode{leader, rest[1]}, 8)
		id, address := raft.ServerID(rest[0].MemberID()), raft.ServerAddress(rest[0].cfg.Advertise)
		if err := leader.raft().AddVoter(id, address, 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		back := reopen(t, rest[0])
		awaitSaved(t, back)
		closeAll(t, back, leader, rest[1])

		isolated := reopen(t, back)
		eventually(t, "the log is applied", isolated.HasLastKnownState)
		if time.Sleep(5 * time.Second); isolated.SeemsRemoved() {
			t.Error("it obeys its old removal")
		}
	})
}

// TestUnusableAppliedIndex promises that a member whose stored index proves nothing has only the state of its snapshot.
func TestUnusableAppliedIndex(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		n, _ := leaderOf(t, nodes...)
		propose(t, n, "in the snapshot")
		if err := n.raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		propose(t, n, "in the log")
		awaitSaved(t, n)
		closeAll(t, nodes...)
		good, err := n.dir.Applied()
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(n.cfg.DataDir, "applied")
		save := func(index, term uint64) func() error {
			return func() error { return n.dir.SaveApplied(disk.Position{Index: index, Term: term}) }
		}
		for name, spoil := range map[string]func() error{
			"missing":                 func() error { return os.Remove(file) },
			"torn":                    func() error { return os.Truncate(file, 17) },
			"of another term":         save(good.Index, good.Term+1),
			"older than the snapshot": save(1, 1),
		} {
			if err := save(good.Index, good.Term)(); err != nil {
				t.Fatal(err)
			}
			if err := spoil(); err != nil {
				t.Fatal(err)
			}
			isolated := reopen(t, n)
			eventually(t, name+": the snapshot is restored", isolated.HasLastKnownState)
			closeAll(t, isolated)
			if got, want := isolated.applier.All(), []string{"init", "in the snapshot"}; !slices.Equal(got, want) {
				t.Errorf("%s: %q, want %q", name, got, want)
			}
		}
	})
}

// TestUncommittedEntryIsNotReplayed promises that a leader that was cut off does not apply, after a restart, what only
// its own log contains. It has the state of the others when it has rejoined them.
func TestUncommittedEntryIsNotReplayed(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, rs := relayedThree(t, nil)
		old, rest := leaderOf(t, nodes...)
		propose(t, old, "before")
		awaitSaved(t, old)
		cut := old.cfg.NodeID
		rs.set(func(p packet) fate {
			if p.from == cut || p.to == cut {
				return hold
			}
			return pass
		})
		logged := old.raft().LastIndex()
		if old.raft().Apply(lostEntry(t, 0), 0).Error() == nil || old.raft().LastIndex() == logged {
			t.Fatal("the entry was committed, or not logged")
		}
		next, _ := leaderOf(t, rest...)
		propose(t, next, "after")
		closeAll(t, old)
		old = restartBehindRelay(t, old)
		eventually(t, "the log is applied", old.HasLastKnownState)
		if got, want := old.applier.All(), []string{"init", "before"}; !slices.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
		rs.set(nil)
		eventually(t, "equal states", func() bool { return slices.Equal(old.applier.All(), next.applier.All()) })
	})
}

// TestIdleMemberStoresNoIndex promises that the applied index is only written when it has changed.
func TestIdleMemberStoresNoIndex(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n := single(t)
		eventually(t, "own addresses", func() bool { return len(n.Node.applier.Now().Peers) == 1 })
		awaitSaved(t, n)
		file := filepath.Join(n.cfg.DataDir, "applied")
		longAgo := time.Unix(1e9, 0)
		if err := os.Chtimes(file, longAgo, longAgo); err != nil {
			t.Fatal(err)
		}
		closeAll(t, n) // makes the last check
		if info, err := os.Stat(file); err != nil || !info.ModTime().Equal(longAgo) {
			t.Errorf("the file was written again: %v, %v", info, err)
		}
	})
}
