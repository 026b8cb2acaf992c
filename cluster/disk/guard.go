package disk

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// writeLimit is how long one write to the disk may take before the process ends. Without this limit, a leader whose
// disk hangs would remain the leader for ever, because it would still send heartbeats.
const writeLimit = 10 * time.Second

const (
	watchDelay = time.Second // a faster write needs no goroutine that watches it
	watchSteps = 900         // see hangs
)

// Kinds of writes, as they appear in metrics and errors.
const (
	writeAppend   = "append"   // write of new log entries
	writeTruncate = "truncate" // deletion of log entries
	writeTerm     = "term"     // current Raft term, or term of this member's last vote
	writeState    = "state"    // candidate that got this member's last vote
)

type logAndStable interface {
	raft.LogStore
	raft.StableStore
}

// guard refuses all writes after the first one that failed or took too long. Raft itself would continue after a failed
// write, although nobody knows what the disk contains.
type guard struct {
	logAndStable
	cfg    StoreConfig
	broken atomic.Pointer[error]
}

func (g *guard) write(kind string, do func() error) error {
	if err := g.broken.Load(); err != nil {
		return *err
	}
	var done atomic.Bool
	timer := time.AfterFunc(watchDelay, func() {
		if hangs(&done, writeLimit-watchDelay) {
			g.fail(fmt.Errorf("disk: %s took more than %v", kind, writeLimit))
		}
	})
	began := time.Now()
	err := do()
	done.Store(true)
	timer.Stop()
	g.cfg.Wrote(kind, time.Since(began))
	if err != nil {
		return g.fail(fmt.Errorf("disk: %s failed: %w", kind, err))
	}
	if err := g.broken.Load(); err != nil {
		return *err
	}
	return nil
}

// hangs waits until a write is done, but at most for limit. It returns true if the write is still not done.
//
// Time in which the write could not run must not count: the process may have been paused, or a flood of requests may have
// occupied all processors. Therefore hangs counts short steps, and lets all other goroutines run in each of them.
func hangs(done *atomic.Bool, limit time.Duration) bool {
	for step := 0; step < watchSteps && !done.Load(); step++ {
		time.Sleep(limit / watchSteps)
		runtime.Gosched()
	}
	return !done.Load()
}

func (g *guard) fail(err error) error {
	if g.broken.CompareAndSwap(nil, &err) {
		g.cfg.Failed(err)
	}
	return err
}

func (g *guard) StoreLog(l *raft.Log) error { return g.StoreLogs([]*raft.Log{l}) }

func (g *guard) StoreLogs(ls []*raft.Log) error {
	return g.write(writeAppend, func() error { return g.logAndStable.StoreLogs(ls) })
}

func (g *guard) DeleteRange(first, last uint64) error {
	return g.write(writeTruncate, func() error { return g.logAndStable.DeleteRange(first, last) })
}

func (g *guard) Set(key, val []byte) error {
	return g.write(writeState, func() error { return g.logAndStable.Set(key, val) })
}

func (g *guard) SetUint64(key []byte, val uint64) error {
	return g.write(writeTerm, func() error { return g.logAndStable.SetUint64(key, val) })
}
