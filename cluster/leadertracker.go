package cluster

import (
	"context"
	"sync"

	"github.com/hashicorp/raft"
)

// leaderTracker tells requests when the leader that they wait for has been replaced. A dead host closes no connections, so they
// would otherwise wait for their timeouts.
type leaderTracker struct {
	mu     sync.Mutex    // guards the fields below
	leader raft.ServerID // the last one that was known
	ctx    context.Context
	end    context.CancelFunc
}

// current returns the leader, and a context that ends when another leader is known. Merely losing contact does not end
// it, because the leader may still respond. The server is zero while no leader is known.
func (t *leaderTracker) current(r *raft.Raft) (raft.Server, context.Context) {
	t.mu.Lock()
	defer t.mu.Unlock()
	addr, id := r.LeaderWithID()
	if isReplaced := id != "" && id != t.leader; isReplaced || t.ctx == nil {
		if t.end != nil {
			t.end()
		}
		t.leader = id
		t.ctx, t.end = context.WithCancel(context.Background())
	}
	return raft.Server{ID: id, Address: addr}, t.ctx
}

// observe is a raft.FilterFn.
func (t *leaderTracker) observe(event *raft.Observation) bool {
	if _, isLeaderChange := event.Data.(raft.LeaderObservation); isLeaderChange {
		t.current(event.Raft)
	}
	return false
}
