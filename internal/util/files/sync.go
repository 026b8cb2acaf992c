package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Sync makes a file or directory survive a power failure, with its content and its name. Call it after the file was
// created, linked or renamed. If the parent directory is not readable, only the file is synced. Journaling file systems
// such as ext4 then store its name, too.
func Sync(path string) error {
	if err := fsync(path); err != nil {
		return err
	}
	dir, _ := filepath.Split(path) // filepath.Dir would shorten "link/..", which then names another directory
	return SyncDir(dir + ".")
}

// SyncDir makes the names in a directory survive a power failure. It does nothing if this user cannot read the
// directory, or if the file system cannot sync directories, like some network and FUSE file systems.
func SyncDir(dir string) error { return fsync(dir) }

func fsync(path string) error {
	f, err := openForSync(path)
	if err == nil {
		err = errors.Join(f.Sync(), f.Close())
	}
	return unlessRefused(err)
}

// IsRefusal reports whether an error says that a sync or a change of owner is not possible here, and not that the
// disk has failed.
func IsRefusal(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) ||
		errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.EBADF)
}

// MkdirAll is like [os.MkdirAll]. The directories that it creates get the [Owner] of their parent, and survive a power
// failure.
func MkdirAll(path string, mode fs.FileMode) error { return OwnerOf(path).MkdirAll(path, mode) }

// MkdirAll is like the function [MkdirAll], but gives the new directories to this owner.
func (o Owner) MkdirAll(path string, mode fs.FileMode) error {
	var missing []string
	for dir := filepath.Clean(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		missing = append(missing, dir)
	}
	if err := os.MkdirAll(path, mode); err != nil {
		return err
	}
	for _, dir := range missing {
		err := o.givePath(dir)
		if err == nil {
			err = Sync(dir)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // with "link/.." in path, dir is somewhere else
			return err
		}
	}
	return nil
}
