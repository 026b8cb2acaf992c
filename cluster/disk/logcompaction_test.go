package disk

import (
	"context"
	"errors"
	"io"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// failingSnapshots is a snapshot store that fails to create its first snapshots. It counts the snapshots that it has
// created.
type failingSnapshots struct {
	raft.SnapshotStore
	failures atomic.Int32 // how many of the next snapshots fail
	created  atomic.Int32
}

func (f *failingSnapshots) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, ci uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	if f.failures.Add(-1) >= 0 {
		return nil, errors.New("no room on the disk")
	}
	f.created.Add(1)
	return f.SnapshotStore.Create(v, index, term, c, ci, trans)
}

// shortLog is a cluster with a single member. Its log is in memory, and a compactor deletes the old entries.
type shortLog struct {
	raft      *raft.Raft
	store     *raft.InmemStore
	snapshots *failingSnapshots
}

func newShortLog(t *testing.T, limit int64, failures int32) shortLog {
	t.Helper()
	return newSlowLog(t, limit, failures, 0)
}

// newSlowLog starts a cluster with a single member, and pretends that applying a command takes the given time.
func newSlowLog(t *testing.T, limit int64, failures int32, took time.Duration) shortLog {
	t.Helper()
	files, err := raft.NewFileSnapshotStoreWithLogger(t.TempDir(), snapshotsKept, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	s := shortLog{store: raft.NewInmemStore(), snapshots: &failingSnapshots{SnapshotStore: files}}
	s.snapshots.failures.Store(failures)
	rc := raft.DefaultConfig()
	rc.LocalID, rc.Logger = "n1", hclog.NewNullLogger()
	rc.HeartbeatTimeout, rc.ElectionTimeout, rc.LeaderLeaseTimeout = 50*time.Millisecond, 50*time.Millisecond, 50*time.Millisecond
	rc.TrailingLogs = math.MaxUint64 // Raft itself deletes no log entries
	addr, trans := raft.NewInmemTransport("")
	self := raft.Configuration{Servers: []raft.Server{{ID: rc.LocalID, Address: addr}}}
	if err := raft.BootstrapCluster(rc, s.store, s.store, s.snapshots, trans, self); err != nil {
		t.Fatal(err)
	}
	compactor := newLogCompactor(s.store, s.snapshots, limit)
	if s.raft, err = raft.NewRaft(rc, &tables{applied: compactor.entryApplied, took: took}, s.store, s.store, s.snapshots, trans); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		compactor.run(ctx, s.raft)
	}()
	t.Cleanup(func() {
		cancel()
		<-done
		if err := s.raft.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})
	eventually(t, "this member leads", func() bool { return s.raft.State() == raft.Leader })
	return s
}

// tables is a simple state machine. Its state consists of the data of all applied commands, so every command makes the
// next snapshot larger.
type tables struct {
	applied func(l *raft.Log, took time.Duration)
	took    time.Duration // time that applying a command takes, as reported to the compactor
	all     []byte        // data of all commands; snapshots share the array
}

func (f *tables) Apply(l *raft.Log) any {
	f.all = append(f.all, l.Data...)
	f.applied(l, f.took)
	return nil
}

func (f *tables) Restore(io.ReadCloser) error { return errors.New("not used") }

func (f *tables) Snapshot() (raft.FSMSnapshot, error) { return tablesSnapshot(f.all), nil }

type tablesSnapshot []byte

func (s tablesSnapshot) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write(s)
	return errors.Join(err, sink.Close())
}

func (tablesSnapshot) Release() {}

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	deadline := time.Now().Add(15 * time.Second)
	for !ok() {
		if time.Now().After(deadline) {
			t.Fatalf("not in time: %s", what)
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// write proposes several commands. Each of them has the given size in bytes.
func (s shortLog) write(t *testing.T, commands, size int) {
	t.Helper()
	for range commands {
		if err := s.raft.Apply(make([]byte, size), 10*time.Second).Error(); err != nil {
			t.Fatal(err)
		}
	}
}

func (s shortLog) first(t *testing.T) uint64 {
	t.Helper()
	first, err := s.store.FirstIndex()
	if err != nil {
		t.Fatal(err)
	}
	return first
}

// TestLogIsShortenedBySize promises that old log entries are deleted if they are large, even if there are only a few.
// The Raft library itself would keep them, because it counts entries and not bytes.
func TestLogIsShortenedBySize(t *testing.T) {
	for _, failures := range []int32{0, 1} {
		s := newShortLog(t, 100<<10, failures)
		s.write(t, 12, 10<<10)
		eventually(t, "the first snapshot", func() bool { return s.snapshots.created.Load() == 1 })
		if first := s.first(t); first != 1 {
			t.Errorf("the log begins at %d after the first snapshot, want 1: there is no older snapshot", first)
		}
		eventually(t, "entries before the older snapshot are deleted", func() bool {
			s.write(t, 1, 10<<10)
			return s.first(t) > 1
		})
		kept, err := s.snapshots.List()
		if err != nil || len(kept) != snapshotsKept {
			t.Fatalf("%d snapshots, %v; want %d", len(kept), err, snapshotsKept)
		}
		if first := s.first(t); first != kept[1].Index {
			t.Errorf("the log begins at %d, want %d: the end of the older of the two snapshots", first, kept[1].Index)
		}
	}
}

// TestLogIsShortenedAfterSnapshotsOfRaft promises that the log does not grow to its limit in bytes if Raft takes snapshots
// earlier, because of the number of entries.
func TestLogIsShortenedAfterSnapshotsOfRaft(t *testing.T) {
	s := newShortLog(t, minLogBytes, 0)
	var ends []uint64
	for range 2 {
		s.write(t, 10, 1)
		if err := s.raft.Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		ends = append(ends, s.raft.LastIndex())
	}
	newLogCompactor(s.store, s.snapshots, 1).followRaft() // for this one, the snapshots are large
	if first := s.first(t); first != 1 {
		t.Errorf("the log begins at %d after large snapshots, want 1", first)
	}
	s.write(t, lookEvery, 1)
	eventually(t, "the log begins at the end of the older snapshot", func() bool { return s.first(t) == ends[0] })
	if n := s.snapshots.created.Load(); n != 2 {
		t.Errorf("%d snapshots, want only the two of Raft", n)
	}
}

// TestLargeTablesAreNotWrittenAllTheTime promises that a member with much data does not take a snapshot after every few
// log entries. Otherwise, it would write far more bytes for snapshots than for the log.
func TestLargeTablesAreNotWrittenAllTheTime(t *testing.T) {
	const limit, commands, size = 10 << 10, 500, 10 << 10
	s := newShortLog(t, limit, 0)
	s.write(t, commands, size)
	eventually(t, "a snapshot", func() bool { return s.snapshots.created.Load() > 0 })
	// A new snapshot is taken when the log entries since the last one are as large as that snapshot. Each snapshot is
	// therefore about twice as large as the one before, and 500 commands cause only a few snapshots.
	if got := s.snapshots.created.Load(); got > 15 {
		t.Errorf("%d snapshots for %d commands, of which each exceeds the limit", got, commands)
	}
}

// TestSlowEntriesCauseSnapshots promises that small log entries also lead to a snapshot if applying them takes long.
// Otherwise, a client could send many such commands, and the next restart would take hours to apply them again.
func TestSlowEntriesCauseSnapshots(t *testing.T) {
	s := newSlowLog(t, 1<<30, 0, minReplay/4)
	s.write(t, 4, 1)
	if n := s.snapshots.created.Load(); n > 0 {
		t.Errorf("%d snapshots after %v of work", n, minReplay)
	}
	s.write(t, 1, 1)
	eventually(t, "a snapshot", func() bool { return s.snapshots.created.Load() == 1 })
	s.write(t, 5, 1)
	eventually(t, "the next snapshot", func() bool { return s.snapshots.created.Load() >= 2 })
}
