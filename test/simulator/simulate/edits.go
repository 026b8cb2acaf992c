package main

import "namesrv/test/simulator"

// edit replaces text in a file of the Go toolchain.
type edit struct {
	file     string // relative to GOROOT/src
	old, new string
	count    int // how often old must occur
}

func replace(file, old, new string) edit          { return edit{file, old, new, 1} }
func insertBefore(file, anchor, text string) edit { return replace(file, anchor, text+anchor) }
func insertAfter(file, anchor, text string) edit  { return replace(file, anchor, anchor+text) }

func useStableHash(file string, calls int) edit {
	return edit{"internal/runtime/maps/" + file, "= typ.Hasher(", "= stableHash(typ, ", calls}
}

// useStableInlineHash is [useStableHash] for the files that inline the hash function.
func useStableInlineHash(file string, calls int) edit {
	const choice = "if memHashAESImplemented && UseAeshash {"
	return edit{"internal/runtime/maps/" + file, choice, "if canBeAddress(typ) { hash = m.seed } else " + choice, calls}
}

// runtimeEdits make a synctest bubble deterministic if GOMAXPROCS is 1 and garbage collection is manual.
var runtimeEdits = []edit{
	// Add a seeded generator (SplitMix64). The runtime's own generators belong to threads, and goroutines move
	// between threads.
	insertBefore("runtime/rand.go", "var readRandomFailed bool\n", `
var replayState uint64

//go:nosplit
func replayRand() uint64 {
	replayState += 0x9e3779b97f4a7c15
	z := replayState
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

func replaySeed() {
	replayState = 0
	for _, c := range gogetenv("`+simulator.RuntimeSeedVariable+`") {
		replayState = replayRand() + uint64(c)
	}
}
`),
	// Seed it when a bubble starts.
	insertAfter("runtime/synctest.go", "func synctestRun(f func()) {\n", "replaySeed()\n"),
	// Use it for math/rand and for the iteration order of maps.
	insertAfter("runtime/rand.go", "func rand() uint64 {\n", "if getg().bubble != nil { return replayRand() }\n"),
	// Use it for the choice between the ready cases of a select.
	replace("runtime/select.go", "cheaprandn(uint32(norder", "randn(uint32(norder"),
	// Use it for the order of timers that expire at the same instant.
	replace("runtime/time.go", "t.rand = cheaprand()", "t.rand = uint32(replayRand())"),
	// Fix the keys of the hash function, which are chosen at startup.
	insertBefore("runtime/rand.go", "\tglobalRand.state.Init(*seed)\n", "clear(seed[:])\n"),

	// Stop the clock of sync.Mutex, which changes the order of its waiters after a millisecond of real time.
	insertAfter("runtime/sema.go", "func internal_sync_nanotime() int64 {\n", "return 1\n"),
	// Never take the processor away from a goroutine that has run for long, or that is in a slow system call.
	insertAfter("runtime/proc.go", "func retake(now int64) uint32 {\n", "if replayState != 0 { return 0 }\n"),
	// Count wakeups instead. Without time slices, two goroutines that keep waking each other would starve the rest, as
	// Raft's replication loop does during a shutdown.
	insertBefore("runtime/proc.go", "type sysmontick struct {\n", `
const replayTimeSlice = 100_000 // wakeups at one simulated instant

var replayInstant, replayWakeups int64

func replayMayRunNext(gp *g) bool {
	if gp.bubble == nil {
		return false
	}
	if gp.bubble.now != replayInstant {
		replayInstant, replayWakeups = gp.bubble.now, 0
	}
	replayWakeups++
	return replayWakeups < replayTimeSlice
}

func replayPollsGlobal(tick uint32) bool {
	if replayState == 0 {
		return tick%61 == 0
	}
	return replayWakeups >= replayTimeSlice && replayWakeups%61 == 0
}
`),
	// Use that count to poll the global run queue, because background goroutines advance the scheduler's own count.
	replace("runtime/proc.go", "pp.schedtick%61 == 0", "replayPollsGlobal(pp.schedtick)"),
	// Take one goroutine at a time from the global run queue. A background goroutine in it, such as the sweeper, would
	// move the end of a batch.
	insertAfter("runtime/proc.go", "func globrunqgetbatch(n int32) (gp *g, q gQueue) {\n", "if replayState != 0 { n = 1 }\n"),
	// Let a goroutine skip the run queue only within that slice, and never a background one such as the scavenger.
	insertAfter("runtime/proc.go", "func runqput(pp *p, gp *g, next bool) {\n",
		"next = next && (replayState == 0 || replayMayRunNext(gp))\n"),

	// Addresses differ between runs, so give all keys that can be addresses the same hash. The order of such a map,
	// for example of the children of a context, then depends only on the order of insertion.
	insertBefore("internal/runtime/maps/map.go", "type Map struct {\n", `
func canBeAddress(typ *abi.MapType) bool {
	kind := typ.Key.Kind()
	return kind == abi.Pointer || kind == abi.Chan || kind == abi.Interface
}

func stableHash(typ *abi.MapType, key unsafe.Pointer, seed uintptr) uintptr {
	if canBeAddress(typ) {
		return seed
	}
	return typ.Hasher(key, seed)
}
`),
	// A table whose keys all have the same hash cannot split, so let it grow instead.
	replace("internal/runtime/maps/table.go", "maxTableCapacity = 1024", "maxTableCapacity = 32768"),
	replace("internal/runtime/maps/table.go", "if t.capacity > math.MaxUint16/maxAvgGroupLoad {",
		"if t.capacity > math.MaxUint16/maxAvgGroupLoad {\nreturn t.capacity / abi.MapGroupSlots * maxAvgGroupLoad\n"),
	// Use that hash for every operation. Maps with string keys have their own file, which needs no change.
	useStableHash("map.go", 5),
	useStableHash("runtime.go", 2),
	useStableInlineHash("runtime_fast32.go", 3),
	useStableInlineHash("runtime_fast64.go", 3),
	useStableHash("table.go", 4),
}
