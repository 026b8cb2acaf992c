package disk

import (
	"fmt"
	"maps"
	"sync"

	"github.com/hashicorp/raft"
)

// largeEntry is how many bytes of data a log entry must have to count as large. Raft reads large entries without their
// data, which saves memory.
const largeEntry = 64 << 10

// headerOnlyLog is the Raft log on the disk. It returns large entries without their data, because Raft reads up to 512
// entries together. With their data, these entries could take several hundred megabytes. [Store.Complete] later reads
// the data of one entry at a time.
type headerOnlyLog struct {
	raft.LogStore

	mu      sync.Mutex          // this mutex guards the fields below
	large   map[uint64]raft.Log // cached results of GetLog for large entries; the key is the log index
	changes int                 // number of writes and deletions in the log
}

// GetLog implements raft.LogStore.
func (s *headerOnlyLog) GetLog(index uint64, l *raft.Log) error {
	s.mu.Lock()
	known, found := s.large[index]
	changes := s.changes
	s.mu.Unlock()
	if found {
		*l = known
		return nil
	}
	if err := s.LogStore.GetLog(index, l); err != nil || l.Type != raft.LogCommand || len(l.Data) < largeEntry {
		return err
	}
	l.Data = nil
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changes == changes { // skip this if the log has changed, because another entry may have replaced the one that was read
		s.large[index] = *l
	}
	return nil
}

// StoreLog implements raft.LogStore.
func (s *headerOnlyLog) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (s *headerOnlyLog) StoreLogs(logs []*raft.Log) error {
	err := s.LogStore.StoreLogs(logs)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changes++
	for _, l := range logs {
		delete(s.large, l.Index)
	}
	return err
}

// DeleteRange implements raft.LogStore.
func (s *headerOnlyLog) DeleteRange(first, last uint64) error {
	err := s.LogStore.DeleteRange(first, last)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changes++
	maps.DeleteFunc(s.large, func(index uint64, _ raft.Log) bool { return index >= first && index <= last })
	return err
}

// Complete returns a log entry with its data. Raft reads large entries from this store without their data, so Complete
// must be called before such an entry is applied or sent. It returns an error if the entry was deleted or replaced.
func (s *Store) Complete(l *raft.Log) (*raft.Log, error) {
	if l.Type != raft.LogCommand || len(l.Data) > 0 {
		return l, nil
	}
	full := new(raft.Log)
	if err := s.db.GetLog(l.Index, full); err != nil {
		return nil, fmt.Errorf("read log entry %d: %w", l.Index, err)
	}
	if full.Term != l.Term {
		return nil, fmt.Errorf("log entry %d of term %d was replaced", l.Index, l.Term)
	}
	return full, nil
}
