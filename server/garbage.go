package server

import (
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/loglimit"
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
	tick := time.NewTicker(garbageInterval)
	defer tick.Stop()
	var load burstDetector
	for now := usualGarbage; ; {
		inUse, allocated := heapBytes()
		if next := garbagePercent(inUse, debug.SetMemoryLimit(-1)); next != now {
			debug.SetGCPercent(next)
			now = next
		}
		if load.hasEnded(inUse, allocated) {
			runtime.GC() // the buffers in a sync.Pool survive one garbage collection, and the next line runs a second one
			debug.FreeOSMemory()
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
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

// limitFragmentation compacts the tables whenever the gaps in the heap have grown by a quarter of the memory limit. It
// returns when ctx ends.
//
// Go never moves objects, and uses each page of memory only for objects of one size. A client can fill the tables with
// names of one length, delete all but one in each page, and repeat this with other lengths. Small tables then occupy
// gigabytes, see TestFragmentedHeap.
func limitFragmentation(ctx context.Context, compact func() error, log hclog.Logger) {
	tick := time.NewTicker(garbageInterval)
	defer tick.Stop()
	for least := int64(0); ; { // smallest size of the gaps since the last compaction
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		gaps := heapGaps()
		if least = min(least, gaps); gaps-least < max(debug.SetMemoryLimit(-1)/4, minGaps) {
			continue
		}
		began := time.Now()
		if err := compact(); err != nil {
			log.Error("the tables cannot be compacted", "error", err)
		}
		runtime.GC()
		least = heapGaps()
		log.Info("memory was fragmented: tables compacted", "freed_bytes", gaps-least, "took", time.Since(began))
	}
}

// minGaps is the size of the gaps in the heap that never causes a compaction of the tables, in bytes.
const minGaps = 64 << 20

// heapGaps returns the number of free bytes in those pages of the heap that still contain an object.
func heapGaps() int64 {
	samples := []runtimemetrics.Sample{{Name: "/memory/classes/heap/unused:bytes"}}
	runtimemetrics.Read(samples)
	return int64(samples[0].Value.Uint64())
}

// shedInterval is the time between two checks of shedClients. Reading a snapshot allocates about 50 MB in this time.
const shedInterval = 200 * time.Millisecond

// shedClients closes client connections whenever the memory that garbage collection cannot free exceeds three quarters
// of the memory limit. It returns when ctx ends.
//
// Tables, caches and connections each have their own limit. If all are full, there is no room for the second copy of
// the tables that a peer needs while it restores a snapshot.
func (p *runningPeer) shedClients(ctx context.Context) {
	tick := time.NewTicker(shedInterval)
	defer tick.Stop()
	var warnings loglimit.Limit
	samples := []runtimemetrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/unused:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"},
	}
	limit := uint64(debug.SetMemoryLimit(-1))
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		runtimemetrics.Read(samples)
		if used := samples[0].Value.Uint64() + samples[1].Value.Uint64() + samples[2].Value.Uint64(); used > limit/4*3 {
			p.clients.Shed()
			if warnings.Allow("") {
				p.cfg.Logger.Warn("memory is almost used up: fewer connections stay open. If this lasts, raise GOMEMLIMIT", "used_bytes", used, "limit_bytes", limit)
			}
		}
	}
}
