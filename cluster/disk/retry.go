package disk

import (
	"bytes"
	"errors"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// writeLimit is how long one write may take before the disk counts as failed. Without this limit, a leader whose
// disk hangs would remain the leader for ever, because it would still send heartbeats.
const writeLimit = 10 * time.Second

const (
	watchDelay = time.Second     // a faster write needs no goroutine that watches it
	watchSteps = 900             // see hangs
	retryPause = 2 * time.Second // time between two attempts to write to a disk that has failed
)

// Kinds of writes, as they appear in metrics.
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

// retryingStore repeats a write until it succeeds, and reports the disk as failed meanwhile. To Raft, a failed disk is therefore
// one very slow write, and it never acts on something that is not stored. Raft itself would panic after some failed
// writes, and continue after others.
type retryingStore struct {
	logAndStable
	cfg    StoreConfig
	dir    string       // data directory, for errors
	reopen func() error // prepares the next attempt after a failed write

	// turn holds a value during a write and all its attempts, and guards the fields below. Waiting for a mutex instead would
	// stop the clock of testing/synctest.
	turn    chan struct{}
	failing bool  // cfg.Suspend has been called, and cfg.Resume has not
	gaveUp  error // why a write was abandoned; no later one may succeed
}

func (s *retryingStore) write(kind string, do func() error) error {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	if s.gaveUp != nil {
		return s.gaveUp
	}
	began := time.Now()
	for err := s.attempt(do); err != nil; err = s.attempt(s.reopen, do) {
		s.suspend(err)
		if errors.Is(err, ErrDamaged) {
			s.cfg.Failed(err)
		}
		if errors.Is(err, ErrDamaged) || !pause(s.cfg.Stop) {
			s.gaveUp = err
			return err
		}
	}
	s.cfg.Wrote(kind, time.Since(began))
	if s.failing {
		s.failing = false
		s.cfg.Resume()
	}
	return nil
}

// attempt runs the steps of a write until one of them fails. If they hang, it reports this and keeps waiting.
func (s *retryingStore) attempt(steps ...func() error) error {
	var done atomic.Bool
	watched := make(chan struct{})
	timer := time.AfterFunc(watchDelay, func() {
		defer close(watched)
		if hangs(&done, writeLimit-watchDelay) {
			s.suspend(ErrHangs)
		}
	})
	defer func() {
		done.Store(true)
		if !timer.Stop() {
			<-watched
		}
	}()
	for _, step := range steps {
		if err := s.cfg.Disk.Write(step); err != nil {
			return err
		}
	}
	return nil
}

func (s *retryingStore) suspend(err error) {
	s.failing = true
	s.cfg.Suspend(&WriteFailure{Dir: s.dir, Err: err})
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

// pause waits until the next attempt is due. It returns false if the member stops first.
func pause(stop <-chan struct{}) bool {
	select {
	case <-time.After(retryPause):
		return true
	case <-stop:
		return false
	}
}

func (s *retryingStore) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

func (s *retryingStore) StoreLogs(ls []*raft.Log) error {
	return s.write(writeAppend, func() error { return s.logAndStable.StoreLogs(ls) })
}

func (s *retryingStore) DeleteRange(first, last uint64) error {
	return s.write(writeTruncate, func() error { return s.logAndStable.DeleteRange(first, last) })
}

func (s *retryingStore) Set(key, val []byte) error {
	return s.write(writeState, func() error { return s.logAndStable.Set(key, val) })
}

// SetUint64 does not write a value that is stored already. Raft stores its term again at each start, and a member must
// also start with a full disk.
func (s *retryingStore) SetUint64(key []byte, val uint64) error {
	if stored, err := getUint64(s.logAndStable, key); err == nil && stored == val {
		return nil
	}
	err := s.write(writeTerm, func() error { return s.logAndStable.SetUint64(key, val) })
	if bytes.Equal(key, currentTerm) {
		return nil // Raft would panic. After an error, this member stays suspended and stores nothing, so nobody sees the term
	}
	return err
}
