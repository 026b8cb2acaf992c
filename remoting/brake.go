package remoting

import (
	"runtime"
	"sync/atomic"
	"time"
)

const (
	maxStall   = 200 * time.Millisecond // time without a call of brake.keepOpen after which the brake closes
	brakePause = 5 * time.Millisecond   // time between two checks whether the brake has opened
)

// brake keeps the pools from starting requests while the processors are overloaded. Pools have many workers, because most
// requests wait for the cluster. If all workers computed at once, every other goroutine would wait seconds for each turn,
// including those that write the Raft log and limit the memory.
//
// One goroutine must call keepOpen regularly. When it gets no processor for that, the brake closes.
type brake struct {
	openUntil atomic.Int64 // counted from the start of the server; 0 means for ever
	waiting   turn         // lets only one worker watch the closed brake
}

// keepOpen waits for one round of the scheduler, and opens the brake for maxStall. After a slow round, it opens the brake
// only briefly, so that few requests start but none waits for ever.
func (b *brake) keepOpen(now func() time.Duration) {
	began, open := now(), maxStall
	runtime.Gosched()
	if now()-began > maxStall/2 {
		open = 4 * brakePause
	}
	b.openUntil.Store(int64(now() + open))
}

// release opens the brake for ever.
func (b *brake) release() { b.openUntil.Store(0) }

func (b *brake) isOpen(now time.Duration) bool {
	until := time.Duration(b.openUntil.Load())
	return until == 0 || now < until
}

// await returns when the brake is open.
func (b *brake) await(now func() time.Duration) {
	if b.isOpen(now()) {
		return
	}
	b.waiting.take(nil)
	defer b.waiting.release()
	for !b.isOpen(now()) {
		time.Sleep(brakePause)
	}
}
