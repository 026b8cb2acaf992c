package cluster

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/disk"
	"namesrv/internal/wait"
)

// Raft does not store which entries are committed, so a restarted member would have only its snapshot until it finds a
// leader. Therefore a member stores the position of its last applied entry, and tells Raft at the next start that this
// entry is committed. Raft then applies the log as it does for a leader's request, and applies nothing twice.
//
// Raft's own option RestoreCommittedLogs cannot be used in v1.8.0. It forgets the changes of the members among the
// restored entries, and blocks for ever if there are more than 128 batches of them.

// saveInterval is the time between two checks whether the stored applied index is outdated.
const saveInterval = 500 * time.Millisecond

// replayResult is what has become of the stored applied index at the start.
type replayResult struct {
	done    atomic.Bool               // the state includes all entries that the data directory shows to be committed
	contact atomic.Pointer[time.Time] // when Raft got the stored index, which it takes for a message from a leader
}

// replay tells Raft which entries were committed before the start, and waits until they are applied. Raft gets no
// messages of other members before that.
func (n *Node) replay(rt *raftParts) {
	last, err := n.dir.Applied()
	if err != nil {
		n.log.Info("until it finds a leader, this peer knows only its snapshot", "because", err)
	}
	if n.state.isSoleVoter() { // nobody else can lead, so its whole log will be committed
		last = lastToApply(rt)
	}
	if last.Index <= n.machine.Applied.Get() {
		last = disk.Position{}
	}
	if !rt.transport.Resume(n.ctx, last.Index, last.Term) {
		n.replayed.done.Store(true)
		return
	}
	contact := rt.raft.LastContact()
	n.replayed.contact.Store(&contact)
	n.wg.Go(func() { n.replayed.done.Store(n.machine.Applied.Wait(n.ctx, last.Index) == nil) })
}

// lastToApply returns the position of the newest log entry that Raft passes to the state machine, or the zero Position.
func lastToApply(rt *raftParts) disk.Position {
	var entry raft.Log
	for index := rt.raft.LastIndex(); rt.store.GetLog(index, &entry) == nil; index-- {
		if entry.Type != raft.LogNoop {
			return disk.Position{Index: index, Term: entry.Term}
		}
	}
	return disk.Position{}
}

// HasLastKnownState reports whether the state of this peer is worth reading while there is no leader. That is so if the
// peer has been current since its start, or has applied everything that its data directory shows to be committed. In the
// second case, the state can be older than the one before the restart.
func (n *Node) HasLastKnownState() bool {
	return n.HasBeenCurrent() || n.wasMember && n.replayed.done.Load() && n.machine.Now().Cluster != "" && !n.health.IsRemoved()
}

// saveApplied keeps the stored applied index up to date until this member stops. A failed write is only logged, because
// an old index is still correct.
func (n *Node) saveApplied(rt *raftParts) {
	saved, _ := n.dir.Applied() // replay reports the error
	warned := false
	for running := true; running; {
		running = wait.Sleep(n.ctx, saveInterval)
		now, found := n.lastApplied(rt)
		if !found || now == saved {
			continue
		}
		err := n.cfg.Disk.Write(func() error { return n.dir.SaveApplied(now) })
		if err == nil {
			saved = now
		} else if !warned {
			n.log.Warn("after a restart without a leader, this peer would answer from older data", "error", err)
		}
		warned = err != nil
	}
}

// lastApplied returns the position of the newest applied entry that is known to be in this member's log. It returns false
// while this member is catching up for the first time, because its state can be arbitrarily old then.
func (n *Node) lastApplied(rt *raftParts) (disk.Position, bool) {
	// Just after a snapshot from the leader, the log can still have an uncommitted entry at the applied index. Raft's
	// commit index does not move until the log matches that of the leader.
	index := min(n.machine.Applied.Get(), rt.raft.CommitIndex())
	var entry raft.Log
	if !n.health.HasCaughtUp() || rt.store.GetLog(index, &entry) != nil {
		return disk.Position{}, false
	}
	return disk.Position{Index: index, Term: entry.Term}, true
}
