package server

import (
	"context"
	"iter"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"time"
)

const (
	usualGarbage    = 100 // default of GOGC: the next garbage collection begins when the heap has grown by 100 % of the data in use
	leastGarbage    = 25  // minimum of GOGC that this server sets; with less, garbage collection would need too much processor time
	garbageInterval = time.Second

	ballastBytes = 16 << 20 // garbage that may always accumulate between two collections, however small the heap is
	idleBytes    = 2 << 20  // a server that allocates less than this in a second counts as idle
	releasePause = 300      // seconds until the server may return memory to the operating system again; each return slows down the next requests
)

// tuneGarbageCollector adapts the garbage collector to the size of the heap until ctx ends. It does nothing if the
// environment variable GOGC is set.
//
// By default, the heap grows to twice the size of the data in use. With full tables, this would use up the memory of a
// small container. With small tables, a busy server would collect garbage dozens of times a second.
func tuneGarbageCollector(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	ballast := make([]byte, ballastBytes) // counts as data in use, but takes no physical memory, because nothing writes to it
	defer runtime.KeepAlive(ballast)
	var load burstDetector
	now := usualGarbage
	for range ticks(ctx, garbageInterval) {
		inUse, allocated := heapBytes()
		if next := garbagePercent(inUse, debug.SetMemoryLimit(-1)); next != now {
			debug.SetGCPercent(next)
			now = next
		}
		if load.hasEnded(inUse, allocated) {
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

// garbagePercent returns by how many percent the heap may grow before the next garbage collection. Garbage should take
// at most a sixth of the memory limit, but the result is never below leastGarbage. Its arguments are the size of the
// data that remained after the last collection, and the memory limit, both in bytes.
func garbagePercent(inUse uint64, limit int64) int {
	if limit == math.MaxInt64 {
		return usualGarbage
	}
	return int(min(max(uint64(limit)/6*100/max(inUse, 1), leastGarbage), usualGarbage))
}

// ticks yields the current time at regular intervals until ctx ends.
func ticks(ctx context.Context, interval time.Duration) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			select {
			case now := <-tick.C:
				if !yield(now) {
					return
				}
			case <-ctx.Done():
				return
			}
		}
	}
}
