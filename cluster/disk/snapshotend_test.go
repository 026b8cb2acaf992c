package disk

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// oldLeaderDir creates the directory of a stopped member with 100 log entries, of which 50 are committed.
func oldLeaderDir(t *testing.T) (path string) {
	t.Helper()
	path = memberDir(t)
	d := openDir(t, path)
	defer closeDir(t, d)
	if err := d.ChangeIdentity(func(id *Identity) { id.Since = 50 }); err != nil {
		t.Fatal(err)
	}
	return path
}

// installSnapshot writes a snapshot into a data directory and returns the path of the snapshot. Raft does the same when
// it gets a snapshot from the leader.
func installSnapshot(t *testing.T, dir string, index, term uint64) (path string) {
	t.Helper()
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(dir, snapshotsKept, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	sink, err := snapshots.Create(raft.SnapshotVersionMax, index, term, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.WriteString(sink, "tables")
	if err := errors.Join(err, sink.Close()); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, snapshotsDir, sink.ID())
}

// checkLog checks the first and the last index of a log, and the term of the last entry.
func checkLog(t *testing.T, log raft.LogStore, first, last, term uint64) {
	t.Helper()
	gotFirst, err := log.FirstIndex()
	gotLast, lastErr := log.LastIndex()
	if err := errors.Join(err, lastErr); err != nil {
		t.Fatal(err)
	}
	var l raft.Log
	if err := log.GetLog(gotLast, &l); err != nil {
		t.Fatal(err)
	}
	if gotFirst != first || gotLast != last || l.Term != term {
		t.Errorf("the log has entries %d to %d, the last in term %d; want %d to %d in term %d", gotFirst, gotLast, l.Term, first, last, term)
	}
}

// TestKilledBeforeTheLogWasReplaced starts a member that was killed after it had stored a snapshot from the leader. The
// member must replace its log if the log contradicts the snapshot, or ends before it. The log contains entries 1 to 100
// of term 1.
func TestKilledBeforeTheLogWasReplaced(t *testing.T) {
	tests := map[string]struct {
		index, term       uint64 // index and term of the last log entry in the snapshot
		first, last, want uint64 // expected first and last index of the log after the start, and the term of its last entry
	}{
		"the log has another entry":               {60, 2, 60, 60, 2},
		"the last entry differs":                  {100, 2, 100, 100, 2},
		"the log ends right before the snapshot":  {101, 2, 101, 101, 2},
		"the log ends before the snapshot":        {130, 2, 130, 130, 2},
		"the log continues after the snapshot":    {60, 1, 1, 100, 1},
		"the log ends together with the snapshot": {100, 1, 1, 100, 1},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			path := oldLeaderDir(t)
			installSnapshot(t, path, tt.index, tt.term)
			for range 2 {
				d := openDir(t, path)
				checkLog(t, openedStore(t, d), tt.first, tt.last, tt.want)
				closeDir(t, d)
			}
		})
	}
}

// TestKilledBeforeTheLogBegins promises that a member can start again if it was killed while it installed a snapshot
// from the leader, after it had deleted its old log. The new log then begins with the last entry of the snapshot.
// "namesrv recover" must be able to read such a data directory, too.
func TestKilledBeforeTheLogBegins(t *testing.T) {
	path := oldLeaderDir(t)
	d := openDir(t, path)
	if err := openedStore(t, d).DeleteRange(1, 100); err != nil {
		t.Fatal(err)
	}
	closeDir(t, d)
	installSnapshot(t, path, 60, 2)
	d, s, err := OpenExisting(path, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	found, err := s.Read(func(l *raft.Log) { t.Errorf("entry %d would be applied after the snapshot", l.Index) })
	if err != nil || found.LastIndex != 60 || found.LastTerm != 2 {
		t.Errorf("the log ends at entry %d in term %d, %v; want 60 in term 2", found.LastIndex, found.LastTerm, err)
	}
	closeDir(t, d)
	d = openDir(t, path)
	defer closeDir(t, d)
	checkLog(t, openedStore(t, d), 60, 60, 2)
}

// TestDamagedSnapshotFromTheLeader damages a snapshot that the leader has sent to a member. If the member still has its
// old log, it starts with this log and the previous snapshot. If it has already deleted the log, it must not start,
// because log entries are missing.
func TestDamagedSnapshotFromTheLeader(t *testing.T) {
	for _, replaced := range []bool{false, true} {
		path := oldLeaderDir(t)
		older := filepath.Base(installSnapshot(t, path, 59, 1))
		newer := installSnapshot(t, path, 60, 2)
		if replaced {
			if err := reopen(t, path); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.WriteFile(filepath.Join(newer, "state.bin"), []byte("damage"), 0o600); err != nil {
			t.Fatal(err)
		}
		if replaced {
			if err := reopen(t, path); !errors.Is(err, ErrDamaged) {
				t.Errorf("without the old log: %v, want ErrDamaged", err)
			}
			continue
		}
		d := openDir(t, path)
		if meta, err := openedStore(t, d).usableSnapshot(); err != nil || meta.ID != older {
			t.Errorf("with the old log: %v, %v, want the older snapshot", meta, err)
		}
		closeDir(t, d)
	}
}

// TestSnapshotReplacesTheLog promises that a member deletes its whole log if the log contradicts a snapshot from the leader.
// Otherwise, the member could later become the leader and send the wrong entries to its followers.
func TestSnapshotReplacesTheLog(t *testing.T) {
	d := openDir(t, t.TempDir())
	defer closeDir(t, d)
	s := openedStore(t, d)
	if err := s.StoreLogs(entries(1, 100, 10)); err != nil {
		t.Fatal(err)
	}
	if err := s.DeleteRange(60, 100); err != nil { // Raft also deletes conflicting entries before it appends new ones
		t.Fatal(err)
	}
	if err := s.StoreLog(SnapshotEnd(60, 2)); err != nil {
		t.Fatal(err)
	}
	checkLog(t, s, 60, 60, 2)
	if err := s.StoreLogs(entries(61, 70, 10)); err != nil {
		t.Fatal(err)
	}
	checkLog(t, s, 60, 70, 1)
}

// TestSnapshotThatWasSuperseded promises that a member discards the snapshot that it is writing if it installs a newer
// snapshot from the leader in the meantime.
func TestSnapshotThatWasSuperseded(t *testing.T) {
	d := openDir(t, t.TempDir())
	defer closeDir(t, d)
	s := openedStore(t, d)
	if err := s.StoreLogs(entries(1, 100, 10)); err != nil {
		t.Fatal(err)
	}
	own, err := s.Snapshots.Create(raft.SnapshotVersionMax, 59, 1, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.StoreLog(SnapshotEnd(60, 2)); err != nil {
		t.Fatal(err)
	}
	if err := own.Close(); err == nil {
		t.Error("a snapshot was stored that ends before the log begins")
	}
	if kept, err := s.Snapshots.List(); err != nil || len(kept) != 0 {
		t.Errorf("%d snapshots, %v", len(kept), err)
	}
}

// failingDeletes is a log in which only the first few calls of DeleteRange succeed, as if the process had been killed
// after them.
type failingDeletes struct {
	raft.LogStore
	left int
}

func (f *failingDeletes) DeleteRange(first, last uint64) error {
	if f.left--; f.left < 0 {
		return errors.New("killed")
	}
	return f.LogStore.DeleteRange(first, last)
}

// TestKilledWhileDeleting promises that many log entries are deleted in several transactions, and that the log has no
// gap if the process ends between two of them.
func TestKilledWhileDeleting(t *testing.T) {
	const end = 3*deleteBatch + 10
	tests := map[string]struct{ first, last, wantFirst, wantLast uint64 }{
		"the oldest entries": {1, end - 5, deleteBatch + 1, end},
		"the newest entries": {5, end, 1, end - deleteBatch},
		"all entries":        {1, end, 1, end - deleteBatch},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			killed := &failingDeletes{LogStore: raft.NewInmemStore(), left: 1}
			s := &logCache{LogStore: killed}
			storeAll(t, s, entries(1, end, 0))
			if err := s.DeleteRange(tt.first, tt.last); err == nil {
				t.Fatal("all was deleted in one transaction")
			}
			checkLog(t, killed.LogStore, tt.wantFirst, tt.wantLast, 1)
			killed.left = end
			if err := s.DeleteRange(tt.first, tt.last); err != nil {
				t.Fatal(err)
			}
			for i := tt.first; i <= tt.last; i++ {
				if err := s.GetLog(i, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
					t.Fatalf("entry %d is still there: %v", i, err)
				}
			}
		})
	}
}

// TestKilledWhileOldDataIsDeleted starts a member after each step of the cleanup that follows a snapshot.
func TestKilledWhileOldDataIsDeleted(t *testing.T) {
	path := memberDir(t)
	older, oldest := installSnapshot(t, path, 60, 1), filepath.Join(path, snapshotsDir, "1-30-1")
	newest := installSnapshot(t, path, 90, 1)
	truncate := func(last uint64) func() error {
		return func() error {
			d := openDir(t, path)
			defer closeDir(t, d)
			return openedStore(t, d).DeleteRange(1, last)
		}
	}
	for i, step := range []func() error{
		func() error { return os.CopyFS(oldest, os.DirFS(older)) },
		func() error { return os.Remove(filepath.Join(oldest, "meta.json")) },
		func() error { return os.RemoveAll(oldest) },
		truncate(20), truncate(59),
	} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
		d := openDir(t, path)
		found, err := openedStore(t, d).Read(func(*raft.Log) {})
		meta, _ := d.store.usableSnapshot()
		if err != nil || found.LastIndex != 100 || meta.ID != filepath.Base(newest) {
			t.Errorf("after step %d, the member starts from %+v and has entries up to %d: %v", i, meta, found.LastIndex, err)
		}
		closeDir(t, d)
	}
}
