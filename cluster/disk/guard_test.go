package disk

import (
	"errors"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// fakeStore counts writes and calls a function for each of them.
type fakeStore struct {
	logAndStable
	write  func() error
	writes int
}

func (f *fakeStore) StoreLogs([]*raft.Log) error    { f.writes++; return f.write() }
func (f *fakeStore) SetUint64([]byte, uint64) error { f.writes++; return f.write() }

// TestFirstFailureEndsAllWrites promises that nothing more is written after a write that
// failed or took 10 s.
func TestFirstFailureEndsAllWrites(t *testing.T) {
	full := errors.New("no space left on device")
	after := func(d time.Duration) func() error { return func() error { time.Sleep(d); return nil } }
	tests := []struct {
		name   string
		write  func() error
		reason string // part of the expected error; "" if further writes must succeed
	}{
		{name: "failed", write: func() error { return full }, reason: full.Error()},
		{name: "took 11 s", write: after(11 * time.Second), reason: "took more than 10s"},
		{name: "took 9 s", write: after(9 * time.Second)},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var reasons []error
				cfg := StoreConfig{Failed: func(err error) { reasons = append(reasons, err) }, Wrote: func(string, time.Duration) {}}
				store := &fakeStore{write: tt.write}
				g := &guard{logAndStable: store, cfg: cfg}
				err := g.StoreLog(&raft.Log{})
				again := g.SetUint64(currentTerm, 2)
				time.Sleep(writeLimit) // lets the watching goroutine end; the time of this test is simulated
				synctest.Wait()
				if tt.reason == "" {
					if err != nil || again != nil || len(reasons) > 0 {
						t.Errorf("%v, %v, %v: want no error", err, again, reasons)
					}
					return
				}
				if err == nil || again == nil || store.writes != 1 {
					t.Errorf("%v, then %v after %d writes: want two errors after one write", err, again, store.writes)
				}
				if len(reasons) != 1 || !strings.Contains(reasons[0].Error(), tt.reason) {
					t.Errorf("reported %v, want %q", reasons, tt.reason)
				}
			})
		})
	}
}

// TestBusyProcessorsAreNoHangingDisk promises that a write does not count as hanging while it waits for a processor.
func TestBusyProcessorsAreNoHangingDisk(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var done atomic.Bool
	var busy sync.WaitGroup
	defer busy.Wait()
	for range 200 {
		busy.Go(func() {
			for turns := 0; turns < 20; turns++ {
				for began := time.Now(); time.Since(began) < 100*time.Microsecond; {
				}
				runtime.Gosched()
			}
			done.Store(true) // stands for a write that needs 20 turns on the processor
		})
	}
	if hangs(&done, time.Millisecond) {
		t.Error("the write counts as hanging")
	}
}
