package transport

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

const (
	maxBacklog   = 16 << 20             // bytes of log entries that a follower accepts before it waits for its state machine
	backlogTime  = time.Second          // time after which it waits in any case, because small entries can be slow to apply
	backlogPause = 2 * time.Millisecond // time between two checks whether the state machine has caught up
)

// applyThrottle keeps a follower from accepting log entries faster than it applies them. Raft itself queues up to 128 batches
// of entries for the state machine, and each batch can take megabytes of memory, or a minute to apply. A follower that
// falls far behind the leader gets a snapshot instead.
type applyThrottle struct {
	hasBacklog func() bool
	caughtUp   time.Time // when the state machine last had no backlog
	accepted   int       // bytes of log entries since then
}

// admit returns when the follower may accept the given log entries, or when ctx ends. Heartbeats are answered meanwhile,
// but requests for votes wait.
func (t *applyThrottle) admit(ctx context.Context, entries []*raft.Log) {
	for _, l := range entries {
		t.accepted += len(l.Data)
	}
	if len(entries) == 0 || t.accepted < maxBacklog && time.Since(t.caughtUp) < backlogTime {
		return
	}
	for ctx.Err() == nil && t.hasBacklog() {
		time.Sleep(backlogPause)
	}
	t.accepted, t.caughtUp = 0, time.Now()
}
