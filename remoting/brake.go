package remoting

import (
	"context"
	"runtime"
	"sync/atomic"
	"time"
)

const (
	maxStall     = 200 * time.Millisecond // the brake closes if brake.run gets no processor for this long
	shortOpening = 20 * time.Millisecond  // how long the brake opens while the processors are overloaded
	brakePause   = 5 * time.Millisecond   // time between two checks whether the brake has opened
)

// brake keeps the pools from starting requests while the processors are overloaded. Pools have many workers, because most
// requests wait for the cluster. If all workers computed at once, every other goroutine would wait seconds for each turn,
// including those that write the Raft log and limit the memory.
type brake struct {
	openUntil atomic.Int64 // counted from the start of the server; 0 means for ever
	waiting   turn         // lets only one worker watch the closed brake
}

// run keeps the brake open until ctx ends. Again and again, it measures how long this goroutine waits for a processor. After
// a short wait, requests may start for maxStall; after a long one, only for shortOpening.
func (b *brake) run(ctx context.Context, now func() time.Duration) {
	defer b.openUntil.Store(0)
	tick := time.NewTicker(maxStall / 4)
	defer tick.Stop()
	for {
		began, open := now(), maxStall
		runtime.Gosched()
		if now()-began > maxStall/2 {
			open = shortOpening
		}
		b.openUntil.Store(int64(now() + open))
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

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
