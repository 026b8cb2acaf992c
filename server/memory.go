package server

import (
	"context"
	"runtime"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/loglimit"
)

// Tables, caches and connections each have a limit for their memory, but these limits rely on estimates. The functions in
// this file are the second line of defence: they measure what the process really uses.

const (
	memoryInterval = 200 * time.Millisecond // time between two measurements; reading a snapshot allocates about 50 MB in this time
	savingTime     = 10 * time.Second       // how long a peer saves memory before it measures again
	minGaps        = 64 << 20               // gaps in the heap never cause a compaction below this size, in bytes
)

// memoryUse is a measurement of the memory of this process, in bytes.
type memoryUse struct {
	held  int64 // memory that garbage collection cannot free: data in use, stacks and gaps
	used  int64 // like held, but including garbage; unlike held, it also changes between garbage collections
	gaps  int64 // free space in those pages of the heap that still contain an object
	limit int64 // memory limit of the Go runtime
}

func measureMemory() memoryUse {
	samples := []runtimemetrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}, {Name: "/memory/classes/heap/unused:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
	}
	runtimemetrics.Read(samples)
	value := func(i int) int64 { return int64(samples[i].Value.Uint64()) }
	live, stacks, gaps, objects := value(0), value(1), value(2), value(3)
	return memoryUse{held: live + stacks + gaps, used: objects + stacks + gaps, gaps: gaps, limit: debug.SetMemoryLimit(-1)}
}

// saveMemoryWhenShort lowers the limits of the client port and empties the caches while the process holds more than
// two thirds of its memory limit. It returns when ctx ends.
//
// If tables, caches and connections were all full, there would be no room for the second copy of the tables that a peer
// needs while it restores a snapshot.
func (p *runningPeer) saveMemoryWhenShort(ctx context.Context) {
	var warnings loglimit.Limit
	for range ticks(ctx, memoryInterval) {
		m := measureMemory()
		isShort := m.held > m.limit/3*2
		p.clients.SaveMemory(isShort)
		if !isShort {
			continue
		}
		if warnings.Allow("") {
			p.cfg.Logger.Warn("memory is almost used up: fewer connections stay open. If this lasts, raise GOMEMLIMIT", "used_bytes", m.held, "limit_bytes", m.limit)
		}
		p.service.ClearCaches()
		select {
		case <-time.After(savingTime):
			runtime.GC() // updates the measurement; a quiet peer would collect garbage only after two minutes
		case <-ctx.Done():
		}
	}
}

// burstInterval is the time between two checks of pauseForGarbage. Requests can allocate tens of megabytes in this time.
const burstInterval = 20 * time.Millisecond

// pauseForGarbage pauses the client port for one garbage collection whenever the process uses more than five sixths of its
// memory limit. It returns when ctx ends.
//
// The limit of the Go runtime is soft: if thousands of requests allocate memory at once, the heap grows beyond it. During
// the pause, the running requests end, and their memory becomes free.
func pauseForGarbage(ctx context.Context, pause func(during func())) {
	var least int64 // lowest memory use since the last pause
	for range ticks(ctx, burstInterval) {
		m := measureMemory()
		least = min(least, m.used)
		hasGrown := m.used-least > m.limit/20 // without this condition, a peer with very large tables would pause all the time
		if m.used > m.limit/6*5 && hasGrown {
			collectPaused(pause)
			least = measureMemory().used
		}
	}
}

// maxPause limits a pause of the client port, because heartbeats wait, too. The shortest timeout of a broker is 3 s.
const maxPause = time.Second

// collectPaused collects garbage, and pauses the client port until that is done or maxPause has passed.
func collectPaused(pause func(during func())) {
	collected := make(chan struct{})
	pause(func() {
		go func() { runtime.GC(); close(collected) }()
		select {
		case <-collected:
		case <-time.After(maxPause):
		}
	})
	<-collected
}

// compact moves the tables into new memory.
func (p *runningPeer) compact() error { return p.doctor.withoutResult(p.service.Compact) }

// limitFragmentation compacts the tables if the process holds half of its memory limit, and the gaps in the heap have
// grown by a sixth of this limit. It returns when ctx ends.
//
// Go never moves objects, and uses each page of memory only for objects of one size. A client can fill the tables with
// names of one length, delete all but one in each page, and repeat this with other lengths. Small tables then occupy
// gigabytes, see TestFragmentedTables.
func limitFragmentation(ctx context.Context, compact func() error, log hclog.Logger) {
	var least int64 // smallest size of the gaps since the last compaction
	for range ticks(ctx, memoryInterval) {
		m := measureMemory()
		least = min(least, m.gaps)
		if m.held < m.limit/2 || m.gaps-least < max(m.limit/6, minGaps) {
			continue
		}
		began := time.Now()
		if err := compact(); err != nil {
			log.Error("the tables cannot be compacted", "error", err)
		}
		runtime.GC()
		least = measureMemory().gaps
		log.Info("memory was fragmented: tables compacted", "freed_bytes", m.gaps-least, "took", time.Since(began))
	}
}
