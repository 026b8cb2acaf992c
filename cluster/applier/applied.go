package applier

import (
	"context"
	"sync"
	"sync/atomic"
)

// AppliedIndex is the index of the newest log entry that the state machine has applied. Raft's own applied index also
// counts entries that the state machine has not applied yet.
type AppliedIndex struct {
	index atomic.Uint64

	mu      sync.Mutex // this mutex guards waiters, and is held while the applied index changes
	waiters map[chan struct{}]uint64
}

func (a *AppliedIndex) Get() uint64 { return a.index.Load() }

// setApplied stores the log index of the newest applied entry, and wakes the callers that wait for this entry or an
// earlier one.
func (a *AppliedIndex) setApplied(index uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.index.Store(index)
	for ch, want := range a.waiters {
		if want <= index {
			close(ch)
			delete(a.waiters, ch)
		}
	}
}

// Wait returns nil as soon as the state machine has applied the log entry with the given index, and an error if ctx
// ends before that.
func (a *AppliedIndex) Wait(ctx context.Context, index uint64) error {
	if a.Get() >= index {
		return nil
	}
	ch := make(chan struct{})
	a.mu.Lock()
	if a.index.Load() >= index {
		a.mu.Unlock()
		return nil
	}
	if a.waiters == nil {
		a.waiters = make(map[chan struct{}]uint64)
	}
	a.waiters[ch] = index
	a.mu.Unlock()
	select {
	case <-ch:
		return nil
	case <-ctx.Done():
		a.mu.Lock()
		delete(a.waiters, ch)
		a.mu.Unlock()
		return ctx.Err()
	}
}
