package lease

import (
	"sync"
	"time"
)

// Time is how long a lease lasts. It is part of the protocol between peers: a new leader must know how long to wait.
const Time = 20 * time.Millisecond

const (
	drift       = Time / 20    // the leader waits this much longer, in case its clock runs faster
	quietTime   = Time / 2     // no lease is granted this soon after a change, so that a stream of changes waits only once
	renewAfter  = Time * 3 / 4 // a holder asks for the next lease at this age
	longestTrip = Time / 2     // a peer whose read index takes longer would only delay changes
	busyQueries = 8            // within twice Time; a client that asks for its few routes is not enough
)

// Grantor is the leader's side of the leases.
type Grantor struct {
	// Term returns the term in which this peer leads, or 0.
	Term func() uint64

	mu      sync.Mutex // this mutex guards the fields below
	term    uint64     // last result of Term
	end     time.Time  // when all leases have ended
	changes int        // calls of Suspend that have not been resumed
	changed time.Time  // when the last one was resumed
}

// Grant reports whether the caller may give a lease. It must then read the commit index, and confirm its leadership.
func (g *Grantor) Grant() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := time.Now()
	if g.changes > 0 || now.Sub(g.changed) < quietTime {
		return false
	}
	g.end = now.Add(Time + drift)
	return true
}

// Suspend grants no leases until its result is called. In between, the caller can [Grantor.Await] and commit log entries.
func (g *Grantor) Suspend() (resume func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.changes++
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.changes, g.changed = g.changes-1, time.Now()
	}
}

// Await returns when no peer has a lease, whichever leader has granted it. It returns false if this peer does not lead.
func (g *Grantor) Await() (leads bool) {
	for {
		term := g.Term()
		g.mu.Lock()
		if term != g.term { // the former leader has confirmed its last lease before this one was elected
			g.term, g.end = term, time.Now().Add(Time+drift)
		}
		left := time.Until(g.end)
		if g.mu.Unlock(); left <= 0 || term == 0 {
			return term != 0
		}
		time.Sleep(left)
	}
}

// Holder is the side of a peer that answers queries.
type Holder struct {
	// Ask gets a read index with a request for a lease, and must not block. Another goroutine calls done when this peer has
	// applied the log up to that index, or has failed.
	Ask func(done func(granted bool))

	mu       sync.Mutex // this mutex guards the fields below
	began    time.Time  // of the newest lease
	counted  time.Time  // since when queries are counted
	queries  int
	isAsking bool
	isFar    bool
}

// Use counts a query, and reports whether this peer has a lease. If it is busy, it asks for the next one.
func (h *Holder) Use() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	if now.Sub(h.counted) > 2*Time {
		h.counted, h.queries = now, 0
	}
	age := max(now.Sub(h.began), now.Round(0).Sub(h.began.Round(0))) // the monotonic clock stands still while a machine is suspended
	if h.queries++; h.queries >= busyQueries && age > renewAfter && !h.isAsking && !h.isFar {
		h.counted, h.queries, h.isAsking = now, 0, true
		h.Ask(func(granted bool) { h.answered(now, granted) })
	}
	return age < Time
}

func (h *Holder) answered(asked time.Time, granted bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.isAsking = false; granted {
		h.began = asked
	}
}

// Measured must be called with the time that each read index has taken.
func (h *Holder) Measured(took time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.isFar = took > longestTrip
}
