package tasks

import "sync"

// Tracker is a [sync.WaitGroup] whose Go may be called concurrently with Wait. The zero value is ready to use.
type Tracker struct {
	mu       sync.Mutex // guards isClosed, and orders each start before or after it is set
	isClosed bool
	running  sync.WaitGroup
}

// Go runs f in a new goroutine. After Wait has been called, it does nothing.
func (g *Tracker) Go(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.isClosed {
		g.running.Go(f)
	}
}

// Wait closes the group, and returns when all its goroutines have ended.
func (g *Tracker) Wait() {
	g.mu.Lock()
	g.isClosed = true
	g.mu.Unlock()
	g.running.Wait()
}
