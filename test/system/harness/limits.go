package harness

import (
	"os"
	"testing"
)

// Long returns true if NAMESRV_LONG=1 asks for the long form of tests, which can take minutes each.
func Long() bool { return os.Getenv("NAMESRV_LONG") == "1" }

// ShortOrLong returns the second argument if NAMESRV_LONG=1 asks for the long form of tests, and the first argument
// otherwise.
func ShortOrLong[T any](short, long T) T {
	if Long() {
		return long
	}
	return short
}

// Limits for the number of tests that run at the same time. Tests that keep a processor busy have their own limit, so
// that other tests do not wait for them. The -parallel flag of "go test" must be larger than the sum of both limits.
var (
	waitingTests = make(chan struct{}, 6)
	busyTests    = make(chan struct{}, 2)
)

// Parallel lets a test that mostly waits run at the same time as others. Call it at the beginning of the test.
func Parallel(t *testing.T) {
	t.Helper()
	parallel(t, waitingTests)
}

// ParallelBusy is [Parallel] for a test that keeps a processor busy.
func ParallelBusy(t *testing.T) {
	t.Helper()
	parallel(t, busyTests)
}

// ParallelJVMs is [Parallel] for a test that starts Java programs. A JVM needs much memory, and two processors while it
// starts.
func ParallelJVMs(t *testing.T) {
	t.Helper()
	ParallelBusy(t)
}

func parallel(t *testing.T, running chan struct{}) {
	t.Helper()
	t.Parallel()
	running <- struct{}{}
	t.Cleanup(func() { <-running })
}
