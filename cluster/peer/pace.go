package peer

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

const (
	maxBacklog   = 16 << 20              // bytes of log entries that a follower accepts before it waits for its state machine
	backlogPause = 10 * time.Millisecond // time between two checks whether the state machine has caught up
)

// applyPace keeps a follower from accepting log entries faster than it applies them. Raft itself queues up to 128 batches
// of entries for the state machine, and each batch can take megabytes of memory.
type applyPace struct {
	hasBacklog func() bool
	accepted   int // bytes of log entries since the state machine last had no backlog
}

// admit returns when the follower may accept the given log entries, or when ctx ends. Heartbeats are answered meanwhile,
// but requests for votes wait.
func (p *applyPace) admit(ctx context.Context, entries []*raft.Log) {
	for _, l := range entries {
		p.accepted += len(l.Data)
	}
	if p.accepted < maxBacklog {
		return
	}
	for ctx.Err() == nil && p.hasBacklog() {
		time.Sleep(backlogPause)
	}
	p.accepted = 0
}
