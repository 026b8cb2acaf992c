package disk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"namesrv/internal/util/wait"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// fileCheckInterval is the time between two checks that the log file still exists.
const fileCheckInterval = time.Second

// readAll reads a whole log file to find damaged pages, and returns how many bytes the stored data has. It must be
// called before raft-boltdb opens the file, because bbolt can end the process when it reads a damaged page. A missing
// file counts as empty.
func readAll(path string) (size int64, err error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 {
		return 0, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	if err := readInOrder(f); err != nil {
		return 0, err
	}
	db, err := bbolt.Open(path, privateFile, &bbolt.Options{ReadOnly: true, Timeout: openTimeout})
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return 0, fmt.Errorf("%w: %s", ErrInUse, path)
	case errors.As(err, new(syscall.Errno)): // the file cannot be read, which says nothing about its content
		return 0, fmt.Errorf("open %s: %w", path, err)
	case err != nil:
		return 0, fmt.Errorf("%w: %s: %w", ErrDamaged, path, err)
	}
	defer db.Close() // until then, no other process can write
	size, err = checkPages(f, info.Size(), db.Info().PageSize)
	if err != nil && !errors.As(err, new(syscall.Errno)) {
		err = fmt.Errorf("%w: %s: %w", ErrDamaged, path, err)
	}
	return size, err
}

// readInOrder brings a file into the page cache. After a reboot, a slow disk would otherwise need minutes for its single pages.
func readInOrder(f *os.File) (err error) {
	for buf := make([]byte, 1<<20); err == nil; {
		_, err = f.Read(buf)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// checkLog reads the vote and all entries, so that a member with a damaged one does not start. It also returns an error
// if entries are missing between the snapshots and the log.
func (s *Store) checkLog(snapshot *raft.SnapshotMeta) error {
	first, firstErr := s.db.FirstIndex()
	last, lastErr := s.db.LastIndex()
	_, voteErr := getUint64(s.db, lastVoteTerm)
	if err := errors.Join(firstErr, lastErr, voteErr); err != nil {
		return err
	}
	if first > last || first == 0 && last > 0 {
		return s.db.damaged("its log entries are out of order")
	}
	for index := max(first, 1); index <= last; index++ {
		err := s.db.GetLog(index, new(raft.Log))
		if errors.Is(err, raft.ErrLogNotFound) {
			if snapshot != nil && index <= snapshot.Index {
				continue // an earlier release may have left a gap when it installed the snapshot
			}
			err = s.db.damaged(fmt.Sprintf("log entry %d is missing", index))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkAge returns an error if the log was lost or replaced by an older copy. It gets the index of an entry that this
// member has applied, so the log must reach at least to this index. A member with an older log has also forgotten votes
// and acknowledged entries, so it must not start.
func (s *Store) checkAge(snapshot *raft.SnapshotMeta, since uint64) error {
	if since == 0 {
		return nil
	}
	term, err := s.Term()
	if err != nil {
		return err
	}
	last, err := s.LastIndex()
	if err != nil {
		return fmt.Errorf("read the Raft log: %w", err)
	}
	if snapshot != nil {
		last = max(last, snapshot.Index)
	}
	if term == 0 || last < since { // term 0 means that the whole database is lost, because every member has stored a term
		return fmt.Errorf("%w: the Raft log in %s is missing or out of date: it ends at entry %d in term %d, but "+
			"this member had already applied entry %d",
			ErrDamaged, s.dir, last, term, since)
	}
	return nil
}

// ExplainStart adds the likely reason to an error that raft.NewRaft has returned. If the data directory contains
// snapshots, the likely reason is that all of them are damaged. If it contains none, the error stays unchanged.
func (s *Store) ExplainStart(err error) error {
	if snapshots, listErr := s.Snapshots.List(); listErr == nil && len(snapshots) == 0 {
		return err
	}
	return fmt.Errorf("%w: %s: %w", ErrDamaged, filepath.Join(s.dir, snapshotsDir), err)
}

// watchFile reports a failure when the log file has been removed or replaced.
func (s *Store) watchFile(ctx context.Context) {
	for wait.Tick(ctx, fileCheckInterval) {
		if err := s.db.checkPath(); errors.Is(err, ErrDamaged) {
			s.failed(err)
			return
		}
	}
}
