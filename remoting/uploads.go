package remoting

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

const (
	// largeRequest is the size of a request, in bytes, above which it waits for its turn before the server reads it.
	largeRequest = 64 << 10

	// stalledTime is the time in which the requests with a turn must get on, by a quarter of their room. Otherwise,
	// the others stop waiting, unless the server is the bottleneck: it could only refuse further requests.
	stalledTime = 2 * time.Second
)

// uploadQueue lets large requests take turns. When hundreds of brokers register at the same moment, their tables together exceed
// the memory budget. The server then reads only as many as fit into a third of the budget, and TCP holds back the others.
//
// This is only a queue, not a limit. A request that has waited in vain is read without a turn, so that senders which stop
// half way cannot block the others. The memory budget then closes the slowest connections.
type uploadQueue struct {
	size    int64
	stalled time.Duration // stalledTime, except in tests
	room    *semaphore.Weighted
	read    atomic.Int64 // bytes of the requests that had a turn and have arrived completely, including those in done
	done    atomic.Int64 // bytes of the requests that had a turn and are done
}

func newUploads(bytes int) *uploadQueue {
	return &uploadQueue{size: int64(bytes), stalled: stalledTime, room: semaphore.NewWeighted(int64(bytes))}
}

// await waits until a request of the given size has its turn, and returns the bytes to pass to release. It returns 0 after
// clientTimeout, after stalledTime without progress, or when the channel ended is closed.
func (u *uploadQueue) await(size int, ended <-chan struct{}) (reserved int64) {
	reserved = min(int64(size), u.size)
	if u.room.TryAcquire(reserved) {
		return reserved
	}
	ctx, cancel := context.WithTimeout(context.Background(), clientTimeout)
	defer cancel()
	go func() {
		defer cancel()
		u.awaitStall(ctx, ended)
	}()
	if u.room.Acquire(ctx, reserved) != nil {
		return 0
	}
	return reserved
}

func (u *uploadQueue) awaitStall(ctx context.Context, ended <-chan struct{}) {
	for {
		before := u.done.Load()
		select {
		case <-time.After(u.stalled):
		case <-ended:
			return
		case <-ctx.Done():
			return
		}
		done := u.done.Load()
		hasProgressed, isServerBusy := done-before >= u.size/4, u.read.Load()-done >= u.size/2
		if !hasProgressed && !isServerBusy {
			return
		}
	}
}

// arrived records that a request with a turn no longer depends on its sender.
func (u *uploadQueue) arrived(reserved int64) { u.read.Add(reserved) }

// release ends a turn. The argument wasComplete is false if the connection has ended in the middle of the request.
func (u *uploadQueue) release(reserved int64, wasComplete bool) {
	if reserved == 0 {
		return
	}
	if wasComplete {
		u.done.Add(reserved)
	}
	u.room.Release(reserved)
}
