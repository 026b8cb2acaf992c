package cluster

import (
	"sync"
	"time"
)

const (
	// roundPause is how long a busy peer collects reads that are not urgent. Each round wakes two processes, which costs more
	// than answering ten queries.
	roundPause = 12 * time.Millisecond
	// fullRound is the number of reads that do not wait for further ones, because their share of the round costs little.
	fullRound = 64
)

// rounds runs the read-index rounds of this peer, one after another. All waiting reads share the next round. A read
// that arrives during a round cannot use it, because the round may have asked the voters before the read arrived.
//
// After a round that several reads have shared, the next one waits for roundPause, unless it is full or has an urgent read.
// Reads that come one after another therefore cause no pause.
type rounds struct {
	run   func(*round)  // runs one read-index round, and calls round.finishRound, possibly after run has returned
	hurry chan struct{} // holds a value while the next round must not wait

	mu      sync.Mutex // this mutex guards the fields below
	next    *round     // next read-index round, which has not begun; nil if no read waits
	running bool
}

func newRounds(run func(*round)) *rounds { return &rounds{run: run, hurry: make(chan struct{}, 1)} }

// round is a read-index round and the reads that wait for its result.
type round struct {
	renew []string // keys of clients whose deadlines the leader extends
	reads []func(roundResult)
}

// roundResult is the result of a read-index round. There is no error if this peer has applied everything that was
// committed before the round began.
type roundResult struct {
	notRenewed []string // keys of clients that are not registered, or that the leader is about to remove
	err        error
}

// add makes a read wait for the next read-index round, and returns immediately. When the round has ended, it calls the
// given function, which must not block.
func (r *rounds) add(renew []string, isUrgent bool, done func(roundResult)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == nil {
		r.next = new(round)
	}
	r.next.renew = append(r.next.renew, renew...)
	r.next.reads = append(r.next.reads, done)
	if (isUrgent || len(r.next.reads) == fullRound) && len(r.hurry) == 0 {
		r.hurry <- struct{}{}
	}
	if !r.running {
		r.running = true
		go r.runAll()
	}
}

// runAll runs read-index rounds, one after another, until no more reads are waiting.
func (r *rounds) runAll() {
	for next := r.beginRound(); next != nil; next = r.beginRound() {
		if r.run(next); len(next.reads) > 1 {
			select {
			case <-r.hurry:
			case <-time.After(roundPause):
			}
		}
	}
}

// beginRound returns the next read-index round. Reads that arrive from now on wait for the round after it.
func (r *rounds) beginRound() *round {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := r.next
	r.next = nil // no read can join this round any more
	r.running = next != nil
	select {
	case <-r.hurry:
	default:
	}
	return next
}

// finishRound gives the result of a read-index round to all reads that wait for it.
func (r *round) finishRound(notRenewed []string, err error) {
	for _, done := range r.reads {
		done(roundResult{notRenewed: notRenewed, err: err})
	}
}
