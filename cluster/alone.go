package cluster

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/cluster/disk"
	"namesrv/internal/awake"
	"namesrv/internal/membership"
	"namesrv/internal/wait"
)

// Shortest and longest pause between two attempts to become current. The first pause is short, because a leader that
// hands over its leadership is replaced within milliseconds. Each further pause is twice as long as the previous one,
// up to the longest pause.
const (
	shortestSearchPause = 5 * time.Millisecond
	longestSearchPause  = 100 * time.Millisecond
)

// errBehind is the failure of a peer that has a read index, but does not apply the log up to it in time.
var errBehind = errors.New("committed log entries are not applied here in time")

// aloneWatch decides whether this peer is alone: it has been unable to get current tables for [limits].alone, whatever
// the cause. Until then, requests wait. Afterwards they fail immediately, until the peer is current again.
// Time during which the process was paused does not count.
type aloneWatch struct {
	ctx   context.Context
	try   func() error // gets a read index, and applies the log up to it
	clock *awake.Clock
	limit time.Duration
	log   hclog.Logger

	failing atomic.Bool   // set when an attempt has failed, until one succeeds
	search  chan struct{} // wakes the goroutine that tries to become current
	removed chan struct{} // this channel is closed when the cluster has removed this member

	mu       sync.Mutex    // this mutex guards the fields below, and all changes of the atomic field failing
	since    time.Time     // start of the first attempt that has failed
	aloneAt  time.Duration // time of the clock from which this peer is alone
	failedAt time.Time     // when an attempt has last failed
	last     error         // why the last attempt has failed
	current  chan struct{} // this channel is closed, and replaced by a new one, when this peer is current again
}

func newAloneWatch(ctx context.Context, log hclog.Logger, limit time.Duration, clock *awake.Clock, try func() error) *aloneWatch {
	return &aloneWatch{ctx: ctx, log: log, limit: limit, clock: clock, try: try,
		search: make(chan struct{}, 1), removed: make(chan struct{}), current: make(chan struct{})}
}

// run tries to become current whenever an attempt has failed.
func (w *aloneWatch) run() {
	for {
		select {
		case <-w.search:
			w.becomeCurrent()
		case <-w.ctx.Done():
			return
		}
	}
}

// becomeCurrent tries until an attempt succeeds. It logs when this peer begins and ceases to be alone.
func (w *aloneWatch) becomeCurrent() {
	var alone *membership.Alone
	for pause := shortestSearchPause; w.failing.Load(); pause = min(2*pause, longestSearchPause) {
		if alone == nil {
			if alone = w.describe(); alone != nil {
				w.log.Warn("this peer is alone: its answers may be outdated, and it can store nothing", "because", alone.Cause.Clause(), "error", alone.Detail)
			}
		}
		if !wait.Sleep(w.ctx, pause) {
			return
		}
		began := w.clock.Now()
		if err := w.try(); err != nil {
			w.failed(began, err)
		} else {
			w.succeeded()
		}
	}
	if alone != nil {
		w.log.Info("this peer is no longer alone", "after", time.Since(alone.Since).Round(time.Second))
	}
}

// succeeded must be called when this peer has got current tables. It wakes the requests that wait for this.
func (w *aloneWatch) succeeded() {
	if !w.failing.Load() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failing.CompareAndSwap(true, false) {
		close(w.current)
		w.current = make(chan struct{})
	}
}

// failed must be called when an attempt has failed that began at the given time of the clock. After a failure of the
// disk, this peer is alone at once, because no election can help. The result is closed when this peer is current again.
func (w *aloneWatch) failed(began time.Duration, err error) (current <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, aloneAt := w.clock.Now(), began+w.limit
	if causeOf(err).IsDisk() {
		aloneAt = now
	}
	if w.failing.CompareAndSwap(false, true) {
		w.since, w.aloneAt = time.Now().Add(began-now), aloneAt
		select {
		case w.search <- struct{}{}:
		default:
		}
	}
	w.aloneAt, w.last, w.failedAt = min(w.aloneAt, aloneAt), err, time.Now()
	return w.current
}

// await does the same as failed. Then it waits until this peer is current again, alone or removed, or until ctx ends.
func (w *aloneWatch) await(ctx context.Context, began time.Duration, err error) {
	current := w.failed(began, err)
	t := time.NewTicker(longestSearchPause / 2)
	defer t.Stop()
	for !w.isAlone() {
		select {
		case <-t.C:
			continue
		case <-current:
		case <-w.removed:
		case <-ctx.Done():
		case <-w.ctx.Done():
		}
		return
	}
}

// isAlone is the only test for the state "alone".
func (w *aloneWatch) isAlone() bool {
	if !w.failing.Load() {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failing.Load() && w.clock.Now() >= w.aloneAt
}

// forgetFailures must be called when this peer is current for the first time. Attempts fail at every start, until there is a leader.
func (w *aloneWatch) forgetFailures() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failedAt = time.Time{}
}

// hasFailedWithin reports whether an attempt has failed in the given time, even if the next one has succeeded.
func (w *aloneWatch) hasFailedWithin(d time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Since(w.failedAt) < d
}

// describe returns nil unless this peer is alone.
func (w *aloneWatch) describe() *membership.Alone {
	if !w.isAlone() {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return &membership.Alone{Since: w.since, Cause: causeOf(w.last), Detail: w.last.Error()}
}

func causeOf(err error) membership.Cause {
	_, isDisk := errors.AsType[*disk.Failure](err)
	switch {
	case errors.Is(err, errBehind):
		return membership.CauseBehind
	case !isDisk:
		return membership.CauseNoLeader
	case errors.Is(err, disk.ErrHangs):
		return membership.CauseDiskHangs
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return membership.CauseDiskFull
	case errors.Is(err, syscall.EROFS):
		return membership.CauseDiskReadOnly
	}
	return membership.CauseDiskFails
}

// IsAlone reports whether this peer has been unable to get current tables for so long that reads and commands fail
// immediately with [ErrNoLeader]. [Status].Alone names the cause.
func (n *Node) IsAlone() bool { return n.alone.isAlone() }

// noticeLostLeader must be called regularly while no leader answers. It begins a read, because a peer without requests
// would otherwise never become alone, and it checks whether a link is to blame.
func (n *Node) noticeLostLeader() {
	if n.HasBeenCurrent() && !n.alone.failing.Load() {
		n.AfterReadIndex(func(error) {})
	}
	n.probeLinks()
}

// unavailable returns why a read or a command must fail now, or nil if it can be tried.
func (n *Node) unavailable() error {
	switch {
	case n.isRemoved():
		return ErrRemoved
	case n.ctx.Err() != nil:
		return errStoppedWithoutEffect
	}
	switch alone := n.alone.describe(); {
	case alone == nil:
		return nil
	case alone.Cause == membership.CauseNoLeader:
		return n.noLeader()
	default:
		return &Error{Kind: ErrNoLeader, Text: "this peer is alone, because " + alone.Cause.Clause()}
	}
}
