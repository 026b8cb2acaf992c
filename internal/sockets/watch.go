package sockets

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// maxWatchedBytes is how much memory the receive buffers of all watched connections may take together.
const maxWatchedBytes = 8 << 20

// watchInterval is the time between two measurements of the watched connections.
const watchInterval = 50 * time.Millisecond

// watched contains the connections of the whole process, because they share the memory of one container.
var watched = watchList{conns: map[*conn]struct{}{}}

// Resets returns how many connections of this process were reset because their receive buffers took too much memory.
func Resets() uint64 { return watched.resets.Load() }

// watchList measures the receive buffers of connections regularly, and resets the fullest ones if all together take too much.
type watchList struct {
	resets atomic.Uint64

	mu        sync.Mutex // this mutex guards the fields below
	conns     map[*conn]struct{}
	scheduled bool // a measurement is running, or its timer is set
}

func (w *watchList) add(c *conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.conns[c] = struct{}{}
	if !w.scheduled {
		w.scheduleLocked()
	}
}

func (w *watchList) remove(c *conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.conns, c)
}

// scheduleLocked sets the timer for the next measurement, unless there is nothing to measure.
func (w *watchList) scheduleLocked() {
	if w.scheduled = len(w.conns) > 0; w.scheduled {
		time.AfterFunc(watchInterval, w.measure)
	}
}

// measure holds the mutex throughout, so that no connection is reset after Unwatch has returned.
func (w *watchList) measure() {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.scheduleLocked()
	total, received := 0, map[*conn]int{}
	for c := range w.conns {
		if bytes := Measure(c).Received; bytes > 0 {
			received[c] = bytes
			total += bytes
		}
	}
	for _, c := range slices.SortedFunc(maps.Keys(received), func(a, b *conn) int { return received[b] - received[a] }) {
		if total <= maxWatchedBytes {
			return
		}
		Reset(c)
		w.resets.Add(1)
		total -= received[c]
	}
}
