package disk

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// largeLog creates a data directory with a large log file, most of which is unused. It returns the path of the log
// file.
func largeLog(t *testing.T, dir string) string {
	t.Helper()
	d := openDir(t, dir)
	s := openedStore(t, d)
	if err := s.StoreLogs(entries(1, 30, 100<<10)); err != nil {
		t.Fatal(err)
	}
	if err := s.SetUint64(currentTerm, 7); err != nil {
		t.Fatal(err)
	}
	closeDir(t, d)
	path := filepath.Join(dir, logFile)
	if err := os.Truncate(path, compactFrom); err != nil { // make the file longer without using more space on the disk
		t.Fatal(err)
	}
	return path
}

func fileSize(t *testing.T, path string) int64 {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Size()
}

func TestEmptyLogFileIsCompacted(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data[1") // [ has a special meaning in patterns for file names
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	path := largeLog(t, dir)
	unfinished := filepath.Join(dir, "snapshots", "1-2-3.tmp")
	if err := os.MkdirAll(unfinished, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path+compactedSuffix, []byte("half of a log"), 0o600); err != nil {
		t.Fatal(err)
	}
	d := openDir(t, dir)
	defer closeDir(t, d)
	if err := d.ChangeIdentity(func(id *Identity) { id.UUID = "cluster" }); err != nil {
		t.Fatal(err)
	}
	s := openedStore(t, d)
	if size := fileSize(t, path); size > compactFrom/4 {
		t.Errorf("the log file has %d bytes", size)
	}
	for _, left := range []string{unfinished, path + compactedSuffix} {
		if _, err := os.Stat(left); !os.IsNotExist(err) {
			t.Errorf("%s is still there: %v", left, err)
		}
	}
	for i := uint64(1); i <= 30; i++ {
		var l raft.Log
		if err := s.GetLog(i, &l); err != nil {
			t.Fatal(err)
		}
		if full, err := s.Complete(&l); err != nil || len(full.Data) != 100<<10 {
			t.Errorf("entry %d: %v, want all of its data", i, err)
		}
	}
	if term, err := s.Term(); err != nil || term != 7 {
		t.Errorf("term %d, %v; want 7", term, err)
	}
}

// TestRepairDeletesInBatches promises that "namesrv recover" deletes many log entries in several transactions. There
// can be millions of entries, and a transaction needs memory for each entry that it deletes.
func TestRepairDeletesInBatches(t *testing.T) {
	const end = 2*deleteBatch + 1
	dir := t.TempDir()
	d := openDir(t, dir)
	log := openedStore(t, d).LogStore.(*logCache)
	for batch := range slices.Chunk(entries(1, end, 0), 1024) { // one huge write would count as a hung disk
		storeAll(t, log, batch)
	}
	closeDir(t, d)
	before := lastTransaction(t, dir)
	s, err := openStore(dir, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	if err := s.DeleteRange(1, end); err != nil {
		t.Fatal(err)
	}
	if last, err := s.LastIndex(); err != nil || last != 0 {
		t.Errorf("the log still ends at entry %d, %v", last, err)
	}
	if err := s.db.Close(); err != nil {
		t.Fatal(err)
	}
	if made := lastTransaction(t, dir) - before; made < 3 {
		t.Errorf("%d entries were deleted in %d transactions, want at least 3", end, made)
	}
}

// lastTransaction returns the number of the last write transaction in the log file of a closed data directory.
func lastTransaction(t *testing.T, dir string) (id int) {
	t.Helper()
	db, err := bbolt.Open(filepath.Join(dir, logFile), privateFile, &bbolt.Options{ReadOnly: true, Timeout: openTimeout})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.View(func(tx *bbolt.Tx) error { id = tx.ID(); return nil }); err != nil {
		t.Fatal(err)
	}
	return id
}
