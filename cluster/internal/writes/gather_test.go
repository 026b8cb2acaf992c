package writes

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestGather promises that the leader waits for the senders of its last batch only until they are back or the limit has
// passed, and never for a single sender.
func TestGather(t *testing.T) {
	const limit, pause = time.Second, time.Millisecond
	for _, tc := range []struct {
		what                        string
		waiting, senders, returning int
		want                        time.Duration
	}{
		{"single sender", 0, 1, 1, 0},
		{"all senders return", 2, 3, 3, 3 * pause},
		{"one sender is done", 2, 3, 2, limit},
		{"the next batch is full", maxBatch, 3, 3, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newInFlight(t.Context(), nil)
			f.running, f.waiting = true, make([]*proposal, tc.waiting)
			go func() {
				for range tc.returning {
					time.Sleep(pause)
					f.enqueue(new(proposal))
				}
			}()
			began := time.Now()
			f.gather(tc.senders, limit)
			if took := time.Since(began); took != tc.want {
				t.Errorf("%s: waited %v, want %v", tc.what, took, tc.want)
			}
			time.Sleep(limit) // let the senders finish
		})
	}
}
