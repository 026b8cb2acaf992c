package tasks

import "sync"

// Tracker is a [sync.WaitGroup] whose Go may be called concurrently with Wait. The zero value is ready to use.
type Tracker struct {
	mu       sync.Mutex // guards isClosed, and orders each start before or after it is set
	isClosed bool
	running  sync.WaitGroup
}

// Go runs f in a new goroutine. After Wait has been called, it does nothing.
func (t *Tracker) Go(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.isClosed {
		t.running.Go(f)
	}
}

// Wait closes the group, and returns when all its goroutines have ended.
func (t *Tracker) Wait() {
	t.mu.Lock()
	t.isClosed = true
	t.mu.Unlock()
	t.running.Wait()
}
