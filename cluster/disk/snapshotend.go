package disk

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// placeholder is the data of the log entry that SnapshotEnd returns, because this member does not have the real
// command. The placeholder cannot be decoded, so a member that tries to apply it by mistake stops.
var placeholder = []byte("this entry is contained in a snapshot")

// SnapshotEnd returns a placeholder for the last log entry that a snapshot from the leader contains. [Store] deletes
// the whole log before it writes the placeholder, which is therefore always the first entry of a log.
//
// To continue the log after the snapshot, Raft needs an entry with the same index and term as the last one in the
// snapshot. This member's own log can have another entry at this index, which was never committed. Raft v1.8.0 does not
// delete such an entry. It then rejects all entries of the new leader, which therefore sends the snapshot again and
// again.
//
// The placeholder is never applied, because the snapshot already contains the effect of the real entry. It is never
// sent to other members either: a follower that needs the first entry of the leader's log gets a snapshot instead.
func SnapshotEnd(index, term uint64) *raft.Log {
	return &raft.Log{Index: index, Term: term, Type: raft.LogCommand, Data: placeholder}
}

func isSnapshotEnd(l *raft.Log) bool { return bytes.Equal(l.Data, placeholder) }

// matchSnapshot replaces a log that contradicts the newest snapshot, or ends before it. This happens if the process
// ended after it had stored a snapshot from the leader, but before it had replaced the log.
func (s *Store) matchSnapshot() error {
	kept, err := s.Snapshots.List()
	if err != nil || len(kept) == 0 {
		return err
	}
	newest := kept[0]
	first, err := s.FirstIndex()
	if err != nil || first > newest.Index {
		return err
	}
	var l raft.Log
	err = s.GetLog(newest.Index, &l)
	if err == nil && l.Term == newest.Term {
		return nil
	}
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		return fmt.Errorf("read log entry %d: %w", newest.Index, err)
	}
	_, content, err := s.Snapshots.Open(newest.ID)
	if err != nil {
		return nil // the snapshot is damaged: Raft uses the previous one, and needs the log for that
	}
	return errors.Join(content.Close(), s.StoreLog(SnapshotEnd(newest.Index, newest.Term)))
}

// gaplessSnapshots is the raft.SnapshotStore of this member. It refuses snapshots that end before the log begins, because a
// member cannot continue without the log entries in between.
type gaplessSnapshots struct {
	raft.SnapshotStore
	log raft.LogStore
}

// Create implements raft.SnapshotStore.
func (s gaplessSnapshots) Create(v raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(v, index, term, conf, confIndex, trans)
	if err != nil {
		return nil, err
	}
	return gaplessSink{sink, s, index}, nil
}

// gaplessSink writes a snapshot of this member. If this member installs a newer snapshot from the leader in the
// meantime, gaplessSink discards its own snapshot. Otherwise, Raft would take the older snapshot for the newest one.
type gaplessSink struct {
	raft.SnapshotSink
	store gaplessSnapshots
	end   uint64 // index of the last log entry in the snapshot
}

// Close implements raft.SnapshotSink.
func (s gaplessSink) Close() error {
	if err := s.store.check(s.end); err != nil {
		return errors.Join(err, s.Cancel())
	}
	return s.SnapshotSink.Close()
}

// Open implements raft.SnapshotStore. It refuses a snapshot that ends before the log begins. Raft tries such a
// snapshot if the newest one is damaged, and would panic at the first missing log entry.
func (s gaplessSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, content, err := s.SnapshotStore.Open(id)
	if err != nil {
		return nil, nil, err
	}
	if err := s.check(meta.Index); err != nil {
		return nil, nil, errors.Join(err, content.Close())
	}
	return meta, content, nil
}

func (s gaplessSnapshots) check(end uint64) error {
	first, err := s.log.FirstIndex()
	if err != nil || first == 0 {
		return err
	}
	var l raft.Log
	if err := s.log.GetLog(first, &l); err != nil && !errors.Is(err, raft.ErrLogNotFound) { // ErrLogNotFound is no failure, because another goroutine may have deleted the entry since the call of FirstIndex
		return fmt.Errorf("read log entry %d: %w", first, err)
	}
	if end+1 < first || end < first && isSnapshotEnd(&l) {
		return fmt.Errorf("the snapshot ends at entry %d, but the log begins at entry %d", end, first)
	}
	return nil
}
