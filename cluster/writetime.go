package cluster

import (
	"slices"
	"sync"
	"time"
)

const (
	// After a write that took at least doubtfulWrite, an idle member writes again every probePause. Otherwise, it would
	// neither confirm that its disk is slow, nor notice that the disk has recovered.
	doubtfulWrite = 100 * time.Millisecond
	probePause    = 3 * time.Second
)

// probeKey is the key in the Raft log file that an idle member writes to measure its disk. Nobody reads it.
// Package disk takes a key of less than 8 bytes for damage.
var probeKey = []byte("LastDiskProbe")

// writeTimes remembers how long the last writes to the Raft log file took.
type writeTimes struct {
	mu    sync.Mutex       // this mutex guards the fields below
	took  [3]time.Duration // the newest is the first; a vote needs three writes, so one election replaces all
	ended time.Time        // end of the newest write
}

func (w *writeTimes) add(took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	copy(w.took[1:], w.took[:])
	w.took[0], w.ended = took, time.Now()
}

// get returns the time of the fastest of the last writes, and that of the newest. One large entry, or one pause of
// the process, does not change the first result.
func (w *writeTimes) get() (usual, newest time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Min(w.took[:]), w.took[0]
}

// age returns how long ago the newest write has ended.
func (w *writeTimes) age() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Since(w.ended)
}

func (w *writeTimes) needsProbe() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.took[0] >= doubtfulWrite && time.Since(w.ended) >= probePause
}

// WriteTime returns how long a write to the Raft log takes at this peer: each of the last three took at least this long.
func (n *Node) WriteTime() time.Duration {
	usual, _ := n.writes.get()
	return usual
}

// wrote is called after each write to the Raft log file.
func (n *Node) wrote(kind string, took time.Duration) {
	n.metrics.countWrite(kind, took)
	n.writes.add(took)
	n.adjustTimeouts()
}

// watchDisk keeps [Node.WriteTime] current while nothing else is written.
func (n *Node) watchDisk() {
	for sleep(n.ctx, probePause/6) {
		if n.writes.needsProbe() && !n.isSuspended() {
			_ = n.running.Load().store.Set(probeKey, []byte{1}) // the store reports its failures itself
		}
	}
}
