package cluster

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/disk"
	"namesrv/cluster/internal/health"
	"namesrv/internal/util/wait"
)

// Raft does not store which entries are committed, so a restarted member would have only its snapshot until it finds a
// leader. Therefore a member stores the position of its last applied entry, and tells Raft at the next start that this
// entry is committed. Raft then applies the log as it does for a leader's request, and applies nothing twice.
//
// Raft's own option RestoreCommittedLogs cannot be used in v1.8.0. It forgets the changes of the members among the
// restored entries, and blocks for ever if there are more than 128 batches of them.

// saveInterval is the time between two checks whether the stored applied index is stale.
const saveInterval = 500 * time.Millisecond

// startupReplayer stores the applied index, and replays the log up to it at the next start.
type startupReplayer struct {
	cfg     *Config
	dir     *disk.Dir
	applier *applier.Applier
	state   *raftState
	health  *health.Monitor

	done    atomic.Bool               // the state includes all entries that the data directory shows to be committed
	contact atomic.Pointer[time.Time] // when Raft got the stored index, which it takes for a message from a leader
}

// restore tells Raft which entries were committed before the start, and waits until they are applied. Raft gets no
// messages of other members before that.
func (r *startupReplayer) restore(ctx context.Context, rt *raftParts) {
	last, err := r.dir.Applied()
	if err != nil {
		r.cfg.Logger.Info("cannot replay the local log; using only the snapshot until a leader is found", "because", err)
	}
	if r.state.isSoleVoter() { // nobody else can lead, so its whole log will be committed
		last = lastToApply(rt)
	}
	if last.Index <= r.applier.Applied.Get() {
		last = disk.Position{}
	}
	if !rt.transport.Resume(ctx, last.Index, last.Term) {
		r.done.Store(true)
		return
	}
	contact := rt.raft.LastContact()
	r.contact.Store(&contact)
	r.done.Store(r.applier.Applied.Wait(ctx, last.Index) == nil)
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

// keepSaving keeps the stored applied index up to date until this member stops. A failed write is only logged, because
// an old index is still correct.
func (r *startupReplayer) keepSaving(ctx context.Context, rt *raftParts) {
	saved, _ := r.dir.Applied() // restore reports the error
	warned := false
	for running := true; running; {
		running = wait.Tick(ctx, saveInterval)
		now, found := r.lastApplied(rt)
		if !found || now == saved {
			continue
		}
		err := r.cfg.Disk.Write(func() error { return r.dir.SaveApplied(now) })
		if err == nil {
			saved = now
		} else if !warned {
			r.cfg.Logger.Warn("failed to save the applied index; this peer may serve older data if it restarts without a leader",
				"error", err)
		}
		warned = err != nil
	}
}

// lastApplied returns the position of the newest applied entry that is known to be in this member's log. It returns false
// while this member is catching up for the first time, because its state can be arbitrarily old then.
func (r *startupReplayer) lastApplied(rt *raftParts) (disk.Position, bool) {
	// Just after a snapshot from the leader, the log can still have an uncommitted entry at the applied index. Raft's
	// commit index does not move until the log matches that of the leader.
	index := min(r.applier.Applied.Get(), rt.raft.CommitIndex())
	var entry raft.Log
	if !r.health.HasCaughtUp() || rt.store.GetLog(index, &entry) != nil {
		return disk.Position{}, false
	}
	return disk.Position{Index: index, Term: entry.Term}, true
}
