package isolated

import (
	"context"
	"sync"
)

// groupLocks admits one holder per broker group. The zero value is ready to use.
type groupLocks struct {
	held sync.Map // group name → channel that is closed on release
}

// take waits for a group's turn, or until ctx ends.
func (l *groupLocks) take(ctx context.Context, group string) (release func(), err error) {
	released := make(chan struct{})
	for {
		other, isHeld := l.held.LoadOrStore(group, released)
		if !isHeld {
			return func() { l.held.Delete(group); close(released) }, nil
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
