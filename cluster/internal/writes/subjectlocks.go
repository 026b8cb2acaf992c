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
func (l *subjectLocks) await(ctx context.Context, suspended <-chan struct{}, subject string) (end func(), err error) {
	for {
		ended, isMine := l.take(subject)
		if isMine {
			return func() {
				l.mu.Lock()
				defer l.mu.Unlock()
				delete(l.taken, subject)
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

func (l *subjectLocks) take(subject string) (ended chan struct{}, isMine bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if ended, isTaken := l.taken[subject]; isTaken {
		return ended, false
	}
	if l.taken == nil {
		l.taken = make(map[string]chan struct{})
	}
	l.taken[subject] = make(chan struct{})
	return l.taken[subject], true
}
