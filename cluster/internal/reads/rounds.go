package reads

import (
	"sync"
	"time"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/lease"
	"namesrv/internal/util/pauseclock"
)

// rounds runs the read-index rounds of this peer, one after another. All waiting reads share the next round. A read
// that arrives during a round cannot use it, because the round may have asked the voters before the read arrived.
type rounds struct {
	clock *pauseclock.Clock
	run   func(*round) // runs one read-index round, and gives its reads the result, possibly after run has returned

	mu      sync.Mutex // this mutex guards the fields below
	next    *round     // next read-index round, which has not begun; nil if no read waits
	running bool
}

// round is a read-index round and the reads that wait for its result.
type round struct {
	began time.Duration // when its first read arrived, by rounds.clock. Its time limit counts from then
	renew []string      // keys of clients whose deadlines the leader extends
	reads []roundDone

	lease lease.Request // of the last attempt to get the read index
}

// roundDone gets the result of a read-index round. There is no error if this peer has applied everything that was committed
// before the round began.
type roundDone func(*clusterpb.ReadIndexReply, error)

// add makes a read wait for the next read-index round, and returns immediately. When the round has ended, it calls the
// given function, which must not block.
func (r *rounds) add(renew []string, done roundDone) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == nil {
		r.next = &round{began: r.clock.Now()}
	}
	r.next.renew = append(r.next.renew, renew...)
	r.next.reads = append(r.next.reads, done)
	if !r.running {
		r.running = true
		go r.runAll()
	}
}

// runAll runs read-index rounds, one after another, until no more reads are waiting.
func (r *rounds) runAll() {
	for next := r.beginRound(); next != nil; next = r.beginRound() {
		r.run(next)
	}
}

// beginRound returns the next read-index round. Reads that arrive from now on wait for the round after it.
func (r *rounds) beginRound() *round {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := r.next
	r.next = nil // no read can join this round any more
	r.running = next != nil
	return next
}
