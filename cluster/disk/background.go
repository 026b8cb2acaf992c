package disk

import (
	"slices"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// backgroundLog lets a leader write new commands to its disk while the followers write them to theirs. Raft alone sends
// entries only after its own write, so that each change waits for two disks in a row.
//
// StoreLogs returns before the write is done, so Raft counts the leader too early. Nothing is committed early, because a
// majority also needs a follower, and the transport delays its answer until [Store.AwaitWrite] returns. All other methods wait
// for the write, too, so that nothing else sees the difference. Section 10.2.1 of Ongaro's dissertation describes the idea.
type backgroundLog struct {
	log           logAndStable
	needsFollower func() bool // see StoreConfig.NeedsFollower
	lastResult    atomic.Pointer[writeResult]
	growth        growth
}

// writeResult is the result of a write in the background. err is set before the channel is closed.
type writeResult struct {
	done chan struct{}
	err  error
}

// AwaitWrite returns when all log entries that Raft has stored before the call are on the disk. A leader must call it
// before it lets Raft see that a follower has stored entries. After an error, it must not pass the answer of the follower to Raft.
func (s *Store) AwaitWrite() error { return s.background.await() }

func (b *backgroundLog) await() error {
	last := b.lastResult.Load()
	if last == nil {
		return nil
	}
	<-last.done
	return last.err
}

// StoreLogs implements raft.LogStore. A change of the members is never written in the background, because the leader
// alone may be a majority afterwards.
func (b *backgroundLog) StoreLogs(logs []*raft.Log) error {
	if err := b.await(); err != nil {
		return err
	}
	if len(logs) > 0 {
		b.growth.reach(logs[len(logs)-1].Index)
	}
	if !b.needsFollower() || slices.ContainsFunc(logs, func(l *raft.Log) bool { return l.Type != raft.LogCommand }) {
		return b.log.StoreLogs(logs)
	}
	result := &writeResult{done: make(chan struct{})}
	b.lastResult.Store(result)
	go func() {
		defer close(result.done)
		result.err = b.log.StoreLogs(logs)
	}()
	return nil
}

// afterWrite returns the log when the write in the background has ended. If the guard has given this write up, it refuses
// all further ones.
func (b *backgroundLog) afterWrite() logAndStable {
	_ = b.await()
	return b.log
}

func (b *backgroundLog) StoreLog(l *raft.Log) error         { return b.StoreLogs([]*raft.Log{l}) }
func (b *backgroundLog) FirstIndex() (uint64, error)        { return b.afterWrite().FirstIndex() }
func (b *backgroundLog) LastIndex() (uint64, error)         { return b.afterWrite().LastIndex() }
func (b *backgroundLog) GetLog(i uint64, l *raft.Log) error { return b.afterWrite().GetLog(i, l) }
func (b *backgroundLog) DeleteRange(first, last uint64) error {
	return b.afterWrite().DeleteRange(first, last)
}
func (b *backgroundLog) Get(key []byte) ([]byte, error)       { return b.afterWrite().Get(key) }
func (b *backgroundLog) Set(key, val []byte) error            { return b.afterWrite().Set(key, val) }
func (b *backgroundLog) GetUint64(key []byte) (uint64, error) { return b.afterWrite().GetUint64(key) }
func (b *backgroundLog) SetUint64(key []byte, v uint64) error {
	return b.afterWrite().SetUint64(key, v)
}
