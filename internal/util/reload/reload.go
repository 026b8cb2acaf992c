package reload

import (
	"sync"
	"time"
)

// patience is how long after the start of a read its callers still wait for it.
const patience = 500 * time.Millisecond

// Runner runs one read at a time in a goroutine of its own, because a read from a hanging disk cannot be canceled. The
// zero value is ready for use.
type Runner struct {
	mu       sync.Mutex    // guards the fields below
	done     chan struct{} // closed when the running read ends; nil if none runs
	deadline time.Time
}

// Do starts read, unless a read is still running. It waits until that read has ended, or has taken half a second. The
// caller then goes on with what was read last.
func (r *Runner) Do(read func()) {
	r.mu.Lock()
	if r.done == nil {
		r.done, r.deadline = make(chan struct{}), time.Now().Add(patience)
		go r.run(read)
	}
	done, deadline := r.done, r.deadline
	r.mu.Unlock()
	select {
	case <-done:
	case <-time.After(time.Until(deadline)):
	}
}

func (r *Runner) run(read func()) {
	read()
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.done)
	r.done = nil
}
