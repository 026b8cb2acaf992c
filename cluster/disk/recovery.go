package disk

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// hasOnlySnapshots reports whether a member has lost its log file, but still has a snapshot. In the directory of a
// removed member or of an unknown format, an interrupted move may have taken the log elsewhere.
func hasOnlySnapshots(dir string, id Identity) bool {
	if id.Removed || id.Format != Format || !isMissing(filepath.Join(dir, logFile)) {
		return false
	}
	ids, _ := (&snapshotFiles{dir: dir}).ids()
	return len(ids) > 0
}

// storeWithoutLog has an empty log in memory, so that inspecting the directory creates no file.
func storeWithoutLog(dir string, log hclog.Logger) *Store {
	empty, snapshots := raft.NewInmemStore(), &snapshotFiles{dir: dir, log: log.Named("snapshot")}
	return &Store{LogStore: empty, StableStore: empty, Snapshots: snapshots, dir: dir, files: snapshots}
}

// MayHaveLostEntries reports whether the log of a directory from [OpenExisting] was deleted or replaced by an older copy.
// last is the index at which the remaining data ends.
func (d *Dir) MayHaveLostEntries(last uint64) bool {
	applied, _ := d.Applied() // a damaged file proves nothing
	term, err := d.store.Term()
	isLogLost := err == nil && term == 0 // every member has stored a term
	return isLogLost || last < max(d.Identity().Since, applied.Index)
}

// CheckNoSnapshotAfter returns an error if a snapshot is named after a later entry than the last readable one. A start
// would prefer it to the snapshot that a recovery writes, and fail.
func (s *Store) CheckNoSnapshotAfter(last Position) error {
	ids, err := s.files.ids()
	if err != nil || len(ids) == 0 || slices.Compare(numbersIn(ids[0])[:2], []uint64{last.Term, last.Index}) <= 0 {
		return err
	}
	return fmt.Errorf("snapshot %s is unusable, and the other data ends earlier, at entry %d: recover from another "+
		"peer, or move this snapshot out of the data directory to give up the later writes",
		filepath.Join(s.dir, snapshotsDir, ids[0]), last.Index)
}

// RepairTerms replaces a damaged term or vote, and a term that is lower than that of the last entry, as after the loss of
// the log. It may be called only after a recovery, when the old elections mean nothing.
func (s *Store) RepairTerms(lastTerm uint64) (err error) {
	if s.db == nil {
		if s.db, err = openDatabase(s.dir); err != nil {
			return err
		}
	}
	for _, key := range [][]byte{currentTerm, lastVoteTerm} {
		term, err := getUint64(s.db, key)
		if isBehind := err == nil && term < lastTerm; isBehind || errors.Is(err, ErrDamaged) {
			err = s.db.SetUint64(key, lastTerm)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
