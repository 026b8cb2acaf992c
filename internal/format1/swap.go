package format1

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"namesrv/cluster/disk"
	"namesrv/internal/util/files"
)

// Folders inside a data directory. A conversion can be killed at any moment: it begins again unless readyDir exists, and
// otherwise moves the remaining files.
const (
	stagingDir = "converting" // the new files while they are written
	readyDir   = "converted"  // the complete new files
	oldDir     = "format-1"   // the old files; the operator deletes them
)

// dataFiles are the files that a conversion replaces. The identity is the first to leave and the last to arrive, because
// no release starts with a log that has no identity.
var dataFiles = []string{"identity.json", "snapshots", "raft.db"}

// commit replaces the old files by those in stagingDir. The caller must have locked the directory.
func commit(path string) error {
	if err := os.RemoveAll(filepath.Join(path, oldDir)); err != nil { // an operator may have copied the old files back
		return err
	}
	if err := disk.ForgetApplied(path); err != nil { // and left the index of the log that an earlier conversion began
		return err
	}
	if err := move(filepath.Join(path, stagingDir), filepath.Join(path, readyDir)); err != nil {
		return err
	}
	return swap(path)
}

// finishInterrupted moves the files that an interrupted conversion has left.
func finishInterrupted(path string) error {
	if !exists(filepath.Join(path, readyDir)) {
		return nil
	}
	lock, err := disk.Lock(path)
	if err != nil {
		return err
	}
	return errors.Join(swap(path), lock.Close())
}

// swap moves the old files to oldDir, and those in readyDir to their places. A file in the data directory is an old one
// as long as readyDir has its replacement.
func swap(path string) error {
	old, ready := filepath.Join(path, oldDir), filepath.Join(path, readyDir)
	if err := disk.Owner(ready).MkdirAll(old, 0o700); err != nil {
		return err
	}
	waiting := slices.DeleteFunc(slices.Clone(dataFiles), func(name string) bool { return !exists(filepath.Join(ready, name)) })
	for _, name := range waiting {
		if err := move(filepath.Join(path, name), filepath.Join(old, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for _, name := range slices.Backward(waiting) {
		if err := move(filepath.Join(ready, name), filepath.Join(path, name)); err != nil {
			return err
		}
	}
	return os.RemoveAll(ready)
}

// move renames a file, and returns when a power failure cannot undo that.
func move(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return fmt.Errorf("finish the conversion from format 1: %w", err)
	}
	return errors.Join(files.SyncDir(filepath.Dir(to)), files.SyncDir(filepath.Dir(from)))
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
