package lease

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// change returns how long a change waits.
func change(g *Grantor) time.Duration {
	defer g.Suspend()()
	began := time.Now()
	g.Await()
	return time.Since(began)
}

func TestChangesWaitForLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		term := uint64(1)
		g := &Grantor{Term: func() uint64 { return term }}
		want := func(what string, wait time.Duration) {
			t.Helper()
			if got := change(g); got != wait {
				t.Errorf("%s waits %v, want %v", what, got, wait)
			}
		}
		want("a new leader", Time+drift)
		time.Sleep(time.Second)
		want("a change in a quiet cluster", 0)
		time.Sleep(quietTime)
		if !g.Grant() {
			t.Error("no lease in a quiet cluster")
		}
		want("a change after a lease", Time+drift)
		if g.Grant() {
			t.Error("a lease right after a change")
		}
		want("the next change of a stream", 0)
		term = 3
		want("a leader that was elected again", Time+drift)
		resume := g.Suspend()
		if time.Sleep(time.Second); g.Grant() {
			t.Error("a lease during a change")
		}
		resume()
	})
}

func TestWhoAsksForALease(t *testing.T) {
	for name, c := range map[string]struct {
		pause, trip time.Duration // between two queries, and for a read index
		hasLease    bool
	}{
		"a busy peer":    {time.Millisecond, time.Millisecond, true},
		"a quiet peer":   {10 * time.Millisecond, time.Millisecond, false},
		"a distant peer": {time.Millisecond, longestTrip + 1, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var asked atomic.Int32
			h := &Holder{Ask: func(done func(bool)) { asked.Add(1); time.AfterFunc(c.trip, func() { done(true) }) }}
			h.Measured(c.trip)
			for i := range 200 {
				if has := h.Use(); i > 20 && has != c.hasLease {
					t.Fatalf("%s, query %d: has a lease: %v", name, i, has)
				}
				time.Sleep(c.pause)
			}
			if time.Sleep(Time); asked.Load() > 0 != c.hasLease || h.Use() {
				t.Errorf("%s has asked %d times, or its lease does not end", name, asked.Load())
			}
			time.Sleep(Time)
		})
	}
}

func TestLeaseCountsFromTheRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &Holder{Ask: func(done func(bool)) { time.AfterFunc(Time, func() { done(true) }) }}
		for range busyQueries {
			h.Use()
		}
		time.Sleep(Time)
		if synctest.Wait(); h.Use() {
			t.Error("a late answer gives a lease")
		}
	})
}
