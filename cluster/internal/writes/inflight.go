package writes

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"namesrv/cluster/applier"
	"namesrv/cluster/internal/errs"
)

// maxInFlight limits the commands that are proposed and not committed yet, in bytes. Raft keeps several copies of each
// command until a majority has stored it. If no majority can be reached, these copies would use more and more memory
// without this limit.
const maxInFlight = 4 * applier.MaxCommand

// Limits for a batch of log entries. Every peer must apply a committed batch before it answers the next read, and a small
// command can take a tenth of a second to apply. Without limits, one burst of such commands would stop the cluster for
// minutes. Commands that wait for a later batch do no such harm, because they are dropped at their deadline.
const (
	maxBatch  = 64                     // number of entries
	batchTime = 200 * time.Millisecond // time in which a batch should be applied
)

// maxGather is the longest time that the leader waits for further entries before it commits a batch, see inFlight.gather.
const maxGather = 5 * time.Millisecond

// inFlight manages the commands that this peer has proposed or forwarded and that are not committed yet. It limits their
// size. On the leader, it also passes them to Raft in batches.
type inFlight struct {
	bytes  *semaphore.Weighted
	leases Leases
	stop   context.Context // this context ends when this peer stops; all calls of admit then return

	batchSize int // maximum number of entries in the next batch; only the goroutine of commitBatches uses it

	mu      sync.Mutex    // this mutex guards the fields below
	waiting []*proposal   // log entries for the next batches
	running bool          // a goroutine is passing batches to Raft
	wanted  int           // number of waiting entries at which gather returns
	enough  chan struct{} // this channel is closed when that many entries wait; nil unless gather is waiting
}

func newInFlight(stop context.Context, leases Leases) *inFlight {
	return &inFlight{bytes: semaphore.NewWeighted(maxInFlight), leases: leases, stop: stop, batchSize: maxBatch}
}

// admit waits while the commands that are not committed yet take too much memory. If ctx ends before that changes, the
// error wraps [errs.ErrNoLeader]. Otherwise, the caller must call release once its command is committed or has finally
// failed.
func (f *inFlight) admit(ctx context.Context, size int) (release func(), err error) {
	release = func() { f.bytes.Release(int64(size)) }
	if f.bytes.TryAcquire(int64(size)) {
		return release, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(f.stop, cancel)()
	if err := f.bytes.Acquire(ctx, int64(size)); err != nil {
		return nil, errTooSlow(err)
	}
	return release, nil
}

// proposal is a log entry that the leader has checked and wants to commit.
type proposal struct {
	ctx          context.Context // the entry is not given to Raft after this context has ended
	suspended    <-chan struct{} // closed when the disk fails; the caller then stops waiting
	raft         Raft
	data         []byte
	release      func() // called when the entry is applied or has finally failed
	isSoleMember bool   // the cluster has no other member, so that small batches cost little

	refuse func() *applier.Refusal // called when earlier batches are applied; returns nil if the entry must be logged

	// claimed decides a race between the batch that gives the entry to Raft, and a caller that stops waiting. If the
	// caller sets this flag first, the entry is never logged.
	claimed atomic.Bool

	done    chan struct{}    // closed when the entry is applied or has finally failed
	refusal *applier.Refusal // result of refuse
	future  raft.ApplyFuture // nil if Raft has not got the entry
	err     error            // result of future.Error, whose second call can fail after a shutdown although the first succeeded
}

// commit writes an entry to the leader's log, and returns its index and result when the leader has applied it.
//
// Entries that arrive while earlier ones are being committed wait, and then go to Raft together. Otherwise, each peer
// would spend most of its time on many small writes to its disk. On an idle leader, an entry does not wait.
func (f *inFlight) commit(p *proposal) (index uint64, res []byte, err error) {
	p.done = make(chan struct{})
	f.enqueue(p)
	select {
	case <-p.done:
		return p.result()
	case <-p.ctx.Done():
		err = p.ctx.Err()
	case <-p.suspended:
		err = errs.ErrSuspended
	case <-f.stop.Done():
		return 0, nil, errs.FromRaft(errs.ErrStopped)
	}
	if p.claimed.CompareAndSwap(false, true) {
		return 0, nil, errTooSlow(err)
	}
	return 0, nil, errs.FromRaft(err)
}

func (f *inFlight) enqueue(p *proposal) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.waiting = append(f.waiting, p)
	if f.enough != nil && len(f.waiting) >= f.wanted {
		close(f.enough)
		f.enough = nil
	}
	if !f.running {
		f.running = true
		go f.commitBatches()
	}
}

// commitBatches commits one batch of log entries after another, until no entry is waiting.
func (f *inFlight) commitBatches() {
	defer f.leases.Suspend()()
	for {
		leads, batch, began := f.leases.Await(), f.nextBatch(), time.Now()
		if batch == nil {
			return
		}
		for _, p := range batch {
			if leads {
				p.submit()
			}
		}
		applied, took := 0, time.Duration(0)
		for _, p := range batch {
			if p.awaitRaft() {
				applied, took = applied+1, took+p.future.Response().(applier.Result).Took
			}
			p.release()
			close(p.done)
		}
		if applied > 0 {
			average := max(took/time.Duration(applied), batchTime/maxBatch)
			f.batchSize = max(1, min(2*f.batchSize, int(batchTime/average)))
		}
		if !batch[0].isSoleMember {
			f.gather(len(batch), min(time.Since(began), maxGather))
		}
	}
}

// gather waits until the given number of further entries has arrived, but no longer than limit. Under load, the senders of the last
// batch soon send their next entries. Without this wait, they would just miss the next batch, and every peer would write
// to its disk more often. A single sender never waits.
func (f *inFlight) gather(entries int, limit time.Duration) {
	f.mu.Lock()
	wanted := min(len(f.waiting)+entries, f.batchSize)
	if wanted < 2 || len(f.waiting) >= wanted {
		f.mu.Unlock()
		return
	}
	enough := make(chan struct{})
	f.wanted, f.enough = wanted, enough
	f.mu.Unlock()
	select {
	case <-enough:
	case <-time.After(limit):
	}
}

// nextBatch returns the entries that have waited longest, or nil if none is waiting. Entries whose callers have given up
// do not count towards the size of the batch.
func (f *inFlight) nextBatch() []*proposal {
	runtime.Gosched() // let requests that are ready to run add their log entries to this batch
	f.mu.Lock()
	defer f.mu.Unlock()
	var batch []*proposal
	for room := f.batchSize; room > 0 && len(batch) < len(f.waiting); {
		p := f.waiting[len(batch)]
		if batch = append(batch, p); p.ctx.Err() == nil {
			room--
		}
	}
	f.waiting, f.running = slices.Delete(f.waiting, 0, len(batch)), batch != nil
	return batch
}

// submit gives a log entry to Raft, unless it is refused, its deadline has passed or its caller has stopped waiting.
func (p *proposal) submit() {
	left := time.Second // how long Raft may take to accept an entry without a deadline
	if deadline, ok := p.ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	if left > 0 && p.ctx.Err() == nil && p.claimed.CompareAndSwap(false, true) {
		if p.refusal = p.refuse(); p.refusal == nil {
			p.future = p.raft.Apply(p.data, left)
		}
	}
}

// awaitRaft waits for the outcome of the entry, and reports whether it was applied.
func (p *proposal) awaitRaft() bool {
	if p.future == nil {
		return false
	}
	p.err = p.future.Error()
	return p.err == nil
}

func (p *proposal) result() (index uint64, res []byte, err error) {
	if p.refusal != nil {
		return p.refusal.Index, p.refusal.Result, nil
	}
	if p.future == nil && p.raft.Role() != raft.Leader {
		return 0, nil, errs.ErrNoLeader
	}
	if p.future == nil {
		return 0, nil, errTooSlow(cmp.Or(p.ctx.Err(), context.DeadlineExceeded))
	}
	if p.err != nil {
		return 0, nil, errs.FromRaft(p.err)
	}
	applied := p.future.Response().(applier.Result)
	return p.future.Index(), applied.Value, applied.Err
}

// errTooSlow returns the error for a command that was not logged, because earlier commands took too long.
func errTooSlow(cause error) error {
	return fmt.Errorf("%w: the write was not started, because earlier writes are taking too long: %w",
		errs.ErrNoLeader, cause)
}
