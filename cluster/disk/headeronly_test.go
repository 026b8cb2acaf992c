package disk

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// countingLog counts how many log entries are read.
type countingLog struct {
	*raft.InmemStore
	reads int
}

func (s *countingLog) GetLog(index uint64, l *raft.Log) error {
	s.reads++
	return s.InmemStore.GetLog(index, l)
}

// TestLargeEntriesAreReadWithoutData promises that Raft gets large log entries without their data, and that each of
// them is read from the disk only once. After an entry was replaced or deleted, Raft must not get the old one.
func TestLargeEntriesAreReadWithoutData(t *testing.T) {
	inner := &countingLog{InmemStore: raft.NewInmemStore()}
	s := &headerOnlyLog{LogStore: inner, large: make(map[uint64]raft.Log)}
	get := func(index, term uint64, size int) {
		t.Helper()
		var l raft.Log
		if err := s.GetLog(index, &l); err != nil || l.Index != index || l.Term != term || len(l.Data) != size {
			t.Errorf("entry %d: got index %d, term %d and %d bytes, %v; want term %d and %d bytes", index, l.Index, l.Term, len(l.Data), err, term, size)
		}
	}
	if err := s.StoreLogs(append(entries(1, 2, largeEntry), entries(3, 3, largeEntry-1)...)); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		get(1, 1, 0)
		get(2, 1, 0)
	}
	if inner.reads != 2 {
		t.Errorf("two entries were read %d times from the disk", inner.reads)
	}
	get(3, 1, largeEntry-1)

	if err := s.StoreLog(&raft.Log{Index: 2, Term: 2, Data: []byte("new")}); err != nil {
		t.Fatal(err)
	}
	get(2, 2, 3)
	if err := s.DeleteRange(1, 1); err != nil {
		t.Fatal(err)
	}
	if err := s.GetLog(1, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("a deleted entry: %v", err)
	}
}

// TestCompleteReadsTheData promises that the data of a large log entry can be read, but not after another entry has
// replaced it.
func TestCompleteReadsTheData(t *testing.T) {
	d := openDir(t, memberDir(t))
	defer closeDir(t, d)
	s := openedStore(t, d)
	last, err := s.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	const size = 1 << 20
	if err := s.StoreLogs(entries(last+1, last+1+cachedBytes/size, size)); err != nil { // more entries than the cache can hold, so that the first one is read from the disk
		t.Fatal(err)
	}
	var l raft.Log
	if err := s.GetLog(last+1, &l); err != nil || len(l.Data) != 0 {
		t.Fatalf("%d bytes, %v: want no data", len(l.Data), err)
	}
	if full, err := s.Complete(&l); err != nil || full.Index != l.Index || len(full.Data) != size {
		t.Fatalf("%+v, %v: want %d bytes", full, err, size)
	}
	if err := s.StoreLog(&raft.Log{Index: l.Index, Term: 2, Data: []byte("new")}); err != nil {
		t.Fatal(err)
	}
	if full, err := s.Complete(&l); err == nil {
		t.Errorf("a replaced entry is read as one with %d bytes of term %d", len(full.Data), full.Term)
	}
}
