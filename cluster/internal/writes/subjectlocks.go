package writes

import (
	"context"
	"sync"

	"namesrv/cluster/internal/errs"
)

// subjectLocks admits one entry per subject to the batches. All peers propose a broker's new topic. In a batch, the copies would
// be logged and applied. Behind it, they would make the leader gather entries that never come.
type subjectLocks struct {
	mu    sync.Mutex               // guards the field below
	taken map[string]chan struct{} // closed when the turn ends
}

// await returns when no other entry has the subject. Unless it fails, the caller must call end.
func (t *subjectLocks) await(ctx context.Context, suspended <-chan struct{}, subject string) (end func(), err error) {
	for {
		ended, isMine := t.take(subject)
		if isMine {
			return func() {
				t.mu.Lock()
				defer t.mu.Unlock()
				delete(t.taken, subject)
				close(ended)
			}, nil
		}
		select {
		case <-ended:
		case <-suspended:
			return nil, errTooSlow(errs.ErrSuspended)
		case <-ctx.Done():
			return nil, errTooSlow(ctx.Err())
		}
	}
}

func (t *subjectLocks) take(subject string) (ended chan struct{}, isMine bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if ended, isTaken := t.taken[subject]; isTaken {
		return ended, false
	}
	if t.taken == nil {
		t.taken = make(map[string]chan struct{})
	}
	t.taken[subject] = make(chan struct{})
	return t.taken[subject], true
}
