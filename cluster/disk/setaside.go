package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/util/files"
	"namesrv/internal/util/sysio"
)

// AsideDir returns the subdirectory that holds the data of the member that was last removed from a data directory.
func AsideDir(dir string) string { return filepath.Join(dir, "removed") }

// SetAside moves the data of a removed member to [AsideDir], in place of any earlier copy, and gives the peer a new
// member ID. The directory must not be open. After an error or a crash, another call finishes the move. It returns
// [ErrReplaced] if the directory neither belongs to the given member nor records a removal.
//
// The log moves first, and the copy gets its identity last, so neither half can be mistaken for a whole directory.
func SetAside(path, member string, device sysio.Disk, log hclog.Logger) (err error) {
	d, err := lockDir(path, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	old, aside := ReadIdentity(path), AsideDir(path)
	if old.UUID == "" {
		return nil
	}
	if !old.Removed && old.MemberID != member {
		return replacedError(path)
	}
	old.Removed = true // the disk may have been failing when the member tried to record this
	next := Identity{Format: Format, NodeID: old.NodeID, MemberID: newMemberID(old.NodeID), Removed: true,
		HasRemotePeers: old.HasRemotePeers}
	return inOrder(device,
		func() error { return old.save(path) },
		func() error { return makeRoomAside(path) },
		func() error { return move(logFile, path, aside) },
		func() error { return move(snapshotsDir, path, aside) },
		func() error { return move(appliedFile, path, aside) },
		func() error { return old.save(aside) },
		func() error { return next.save(path) },
	)
}

// TakeBack undoes [SetAside], even an interrupted one, so that a recovery can use the data. It does nothing unless the
// peer was removed and has not rejoined. It passes through the same states in reverse, so it can be interrupted too.
func TakeBack(path string, log hclog.Logger) (err error) {
	if !ReadIdentity(path).Removed {
		return nil
	}
	d, err := lockDir(path, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	id, aside := ReadIdentity(path), AsideDir(path)
	switch kept := ReadIdentity(aside); {
	case id.IsSetAside() && kept.Removed:
		id = kept
	case id.IsSetAside(), !isMissing(filepath.Join(path, logFile)):
		return nil // there is no copy, or it is from an earlier removal
	}
	return inOrder(nil,
		func() error { return remove(path, logFile) }, // an interrupted join leaves an empty log
		func() error { return id.save(path) },
		func() error { return remove(aside, identityFile) },
		func() error { return move(appliedFile, aside, path) },
		func() error { return move(snapshotsDir, aside, path) },
		func() error { return move(logFile, aside, path) },
	)
}

// inOrder runs writes until one fails. Each must be durable when it returns.
func inOrder(device sysio.Disk, writes ...func() error) error {
	for _, write := range writes {
		if err := device.Write(write); err != nil {
			return err
		}
	}
	return nil
}

// makeRoomAside deletes the copy from an earlier removal, unless the move has already begun.
func makeRoomAside(dir string) error {
	aside := AsideDir(dir)
	if _, err := os.Lstat(filepath.Join(dir, logFile)); errors.Is(err, fs.ErrNotExist) {
		return files.MkdirAll(aside, privateDir)
	} else if err != nil {
		return err
	}
	if kept := ReadIdentity(aside); kept.UUID != "" && !kept.Removed {
		return fmt.Errorf("%s holds a member of cluster %s: move it elsewhere", aside, kept.UUID)
	}
	if err := Owner(dir).MkdirAll(aside, privateDir); err != nil {
		return err
	}
	if err := remove(aside, identityFile, logFile, appliedFile); err != nil {
		return err
	}
	return removeSnapshots(aside)
}

// removeSnapshots removes the snapshot folder of a directory. If the folder also has a user's files, such as a backup,
// it keeps them under another name. Of a symbolic link, only the link is removed.
func removeSnapshots(dir string) error {
	folder := filepath.Join(dir, snapshotsDir)
	if info, err := os.Lstat(folder); err == nil && info.IsDir() {
		entries, err := os.ReadDir(folder)
		for _, e := range entries {
			if snapshot := filepath.Join(folder, e.Name()); e.IsDir() && isSnapshotName(e.Name()) {
				err = errors.Join(err, remove(snapshot, "meta.json", "state.bin", metaChecksum))
				_ = os.Remove(snapshot) // fails if it has a user's files: a date also looks like a snapshot's name
			}
		}
		if err == nil && !isEmptyDir(folder) {
			err = os.Rename(folder, fmt.Sprintf("%s-kept-%d", folder, time.Now().UnixNano()))
		}
		if err != nil {
			return err
		}
	}
	if err := os.Remove(folder); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return files.SyncDir(dir)
}

func remove(dir string, names ...string) error {
	for _, name := range names {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return files.SyncDir(dir)
}

// move moves a file or a directory, if it is still there. An empty directory counts as missing, because every start
// creates one for the snapshots.
func move(name, fromDir, toDir string) error {
	from, to := filepath.Join(fromDir, name), filepath.Join(toDir, name)
	if isEmptyDir(to) {
		if err := os.Remove(to); err != nil {
			return err
		}
	}
	if !isMissing(from) && !isEmptyDir(from) {
		if err := os.Rename(from, to); err != nil && isMountPoint(from) {
			return fmt.Errorf("%w: a mount point cannot be moved: mount that disk elsewhere, and replace %s with a "+
				"symbolic link to it", err, from)
		} else if err != nil {
			return err
		}
	}
	return errors.Join(files.SyncDir(toDir), files.SyncDir(fromDir))
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

func isEmptyDir(path string) bool {
	entries, err := os.ReadDir(path)
	return err == nil && len(entries) == 0
}
