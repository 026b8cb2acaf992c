package disk

import (
	"errors"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/internal/util/sysio"
)

// fakeStore calls one function of a list for each write. Further writes succeed.
type fakeStore struct {
	logAndStable
	writes []func() error
	term   uint64

	mu    sync.Mutex // the guard suspends a member while its write still runs
	steps []string   // what the guard has done
}

func (f *fakeStore) note(step string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.steps = append(f.steps, step)
}

func (f *fakeStore) GetUint64([]byte) (uint64, error) { return f.term, nil }
func (f *fakeStore) SetUint64([]byte, uint64) error   { return f.StoreLogs(nil) }

func (f *fakeStore) StoreLogs([]*raft.Log) error {
	f.note("write")
	if len(f.writes) == 0 {
		return nil
	}
	next := f.writes[0]
	f.writes = f.writes[1:]
	return next()
}

func (f *fakeStore) guard(stop <-chan struct{}) *retryingStore {
	note := f.note
	return &retryingStore{turn: make(chan struct{}, 1), logAndStable: f, reopen: func() error { note("reopen"); return nil }, cfg: StoreConfig{
		Suspend: func(failure *WriteFailure) {
			note(map[bool]string{true: "hangs", false: "fails"}[errors.Is(failure, ErrHangs)])
		}, Resume: func() { note("resume") },
		Failed: func(error) { note("failed") }, Wrote: func(string, time.Duration) {}, Stop: stop,
	}}
}

func failWith(err error) func() error { return func() error { return err } }

// TestWriteIsRepeatedUntilTheDiskWorks promises that Raft sees no error of the disk, and that the member is suspended
// from the first failure until the write has succeeded.
func TestWriteIsRepeatedUntilTheDiskWorks(t *testing.T) {
	after := func(d time.Duration) func() error { return func() error { time.Sleep(d); return nil } } // the time is simulated
	tests := map[string]struct {
		writes []func() error
		steps  string
	}{
		"took 9 s":  {[]func() error{after(9 * time.Second)}, "write"},
		"took 11 s": {[]func() error{after(11 * time.Second)}, "write hangs resume"},
		"full, then read-only": {[]func() error{failWith(sysio.ENOSPC), failWith(sysio.EROFS)},
			"write fails reopen write fails reopen write resume"},
		"fails, then hangs": {[]func() error{failWith(syscall.EIO), after(time.Minute)}, "write fails reopen write hangs resume"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				store := &fakeStore{writes: tt.writes}
				err := store.guard(nil).StoreLog(&raft.Log{})
				if got := strings.Join(store.steps, " "); err != nil || got != tt.steps {
					t.Errorf("%v after %q, want %q", err, got, tt.steps)
				}
			})
		})
	}
}

// TestAbandonedWriteIsTheLastOne promises that a member that stops or is damaged stays suspended and writes nothing more.
// Raft must get no error for its term, because it would panic.
func TestAbandonedWriteIsTheLastOne(t *testing.T) {
	stopped := make(chan struct{})
	close(stopped)
	for want, cause := range map[string]error{"write fails": sysio.ENOSPC, "write fails failed": ErrDamaged} {
		store := &fakeStore{writes: []func() error{failWith(cause)}}
		g := store.guard(stopped)
		termErr, logErr, voteErr := g.SetUint64(currentTerm, 2), g.StoreLog(&raft.Log{}), g.SetUint64([]byte("LastVoteTerm"), 2)
		if got := strings.Join(store.steps, " "); termErr != nil || logErr == nil || voteErr == nil || got != want {
			t.Errorf("term: %v, entry: %v, vote: %v, after %q, want %q", termErr, logErr, voteErr, got, want)
		}
	}
}

// TestStartNeedsNoWrite promises that the term is not written again when Raft starts.
func TestStartNeedsNoWrite(t *testing.T) {
	store := &fakeStore{term: 7}
	if err := store.guard(nil).SetUint64(currentTerm, 7); err != nil || len(store.steps) > 0 {
		t.Errorf("%v after %q", err, store.steps)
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
			for range 20 {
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
