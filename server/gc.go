package server

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"time"

	"namesrv/internal/util/wait"
)

const (
	ballastBytes = 32 << 20 // garbage that may always accumulate between two collections, however small the heap is
	idleBytes    = 2 << 20  // a server that allocates less than this in a second counts as idle
	releasePause = 300      // seconds until the server may return memory to the operating system again; each return slows down the next requests
)

// tuneGarbageCollector runs until ctx ends, and does nothing if the environment variable GOGC is set.
//
// Most tables are small, and a busy server would collect garbage dozens of times a second, which costs a tenth of its
// speed in scripts/bench. A ballast makes this rarer. In return, the server gives unused memory back after a burst of work.
func tuneGarbageCollector(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	ballast := make([]byte, ballastBytes) // counts as data in use, but takes no physical memory, because nothing writes to it
	defer runtime.KeepAlive(ballast)
	for load := new(burstDetector); wait.Tick(ctx, time.Second); {
		if load.hasEnded(heapBytes()) {
			runtime.GC() // the buffers in a sync.Pool survive one garbage collection, and the next line runs a second one
			debug.FreeOSMemory()
		}
	}
}

// heapBytes returns the size of the data that remained after the last garbage collection, and the sum of all allocations
// since the start of the process.
func heapBytes() (inUse, allocated uint64) {
	samples := []runtimemetrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	runtimemetrics.Read(samples)
	return samples[0].Value.Uint64(), samples[1].Value.Uint64()
}

// burstDetector notices when the server becomes idle after much work, for example after all brokers have registered.
// The server then returns unused memory to the operating system, for which the Go runtime would need minutes.
type burstDetector struct {
	allocated uint64 // bytes that the process had allocated one second ago
	busy      bool   // a burst of work has begun and has not ended yet
	pause     int    // seconds until the server may return memory again
}

// hasEnded must be called once a second. It returns true in the first idle second after a burst of work, but at most
// once in five minutes. A burst is a second in which the server allocates more memory than it has in use.
func (b *burstDetector) hasEnded(inUse, allocated uint64) bool {
	recent := allocated - b.allocated
	b.pause = max(b.pause-1, 0)
	ended := b.busy && recent < idleBytes && b.pause == 0
	if ended {
		b.pause = releasePause
	}
	b.allocated, b.busy = allocated, !ended && (b.busy || recent > inUse)
	return ended
}
