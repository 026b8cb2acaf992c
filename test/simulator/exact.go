package simulator

import (
	"os"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/cryptotest"
	"time"
)

// RuntimeSeedVariable is the environment variable that seeds the modified Go runtime of scripts/simulate. It is unset
// under the ordinary runtime.
const RuntimeSeedVariable = "NAMESRV_RUNTIME_SEED"

// collectInterval is the simulated time between garbage collections. The extra nanosecond puts them at instants when no
// other goroutine runs.
const collectInterval = 30*time.Second + 1

func isExact() bool { return os.Getenv(RuntimeSeedVariable) != "" }

// makeExact removes the two sources of variation that the modified runtime leaves: crypto/rand, and automatic garbage
// collection, which preempts goroutines. It must be called inside the bubble, before any program starts.
func (w *world) makeExact(t *testing.T) {
	cryptotest.SetGlobalRandom(t, w.Seed)
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(2 << 30) // in case a goroutine spins, so that the next collection never comes
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its contents for two collections
	w.spawn(func() {
		for w.sleep(w.ctx, collectInterval) {
			runtime.GC()
		}
	})
}
