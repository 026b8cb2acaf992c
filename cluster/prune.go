package cluster

import (
	"time"

	"namesrv/cluster/transport"
	"namesrv/internal/util/wait"
)

const pruneInterval = 5 * time.Second

// keepPruning releases what this peer holds for removed members and former addresses. Doing so once per configuration
// change would miss what requests in flight leave behind.
func (n *Node) keepPruning(raftTransport *transport.RaftTransport) {
	for wait.Tick(n.ctx, pruneInterval) {
		raftTransport.Prune()
		n.levels.forget(n.network.IsGone)
		n.events.forget(n.network.IsGone)
	}
}
