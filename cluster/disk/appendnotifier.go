package disk

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// appendNotifier tells waiting goroutines that Raft has begun to store further entries.
type appendNotifier struct{ end atomic.Pointer[logEnd] }

type logEnd struct {
	index  uint64
	passed chan struct{} // closed when the log has another end
}

func (n *appendNotifier) reach(index uint64) {
	if former := n.end.Swap(&logEnd{index, make(chan struct{})}); former != nil {
		close(former.passed)
	}
}

// StoreLogs implements raft.LogStore.
func (s *Store) StoreLogs(logs []*raft.Log) error {
	s.growth.reach(logs[len(logs)-1].Index)
	return s.LogStore.StoreLogs(logs)
}

// AwaitEntry returns when Raft begins to store an entry after the given index, after the given time, or when it receives
// from skip. It returns at once unless this index is the last one that Raft has stored since the start.
func (s *Store) AwaitEntry(after uint64, limit time.Duration, skip <-chan struct{}) {
	s.growth.await(after, limit, skip)
}

func (n *appendNotifier) await(after uint64, limit time.Duration, skip <-chan struct{}) {
	if end := n.end.Load(); end != nil && end.index == after {
		select {
		case <-end.passed:
		case <-time.After(limit):
		case <-skip:
		}
	}
}
