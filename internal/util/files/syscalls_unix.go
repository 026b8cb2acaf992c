//go:build unix

package files

import (
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// ErrLocked is returned by [TryLock] if the file is locked already.
const ErrLocked = unix.EWOULDBLOCK

// TryLock locks a file until it is closed or the process ends.
func TryLock(f *os.File) error { return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) }

// OpenDeletable opens a file for reading, and lets others delete it in the meantime.
func OpenDeletable(path string) (*os.File, error) { return os.Open(path) }

// CheckWritable returns an error if this process cannot create files in a directory.
func CheckWritable(dir string) error {
	if err := unix.Access(dir, unix.W_OK); err != nil {
		return &fs.PathError{Op: "access", Path: dir, Err: err}
	}
	return nil
}

// Space returns the free and total bytes of a directory's file system, or zeros if they are unknown.
func Space(dir string) (free, size uint64) {
	var info unix.Statfs_t
	if unix.Statfs(dir, &info) != nil {
		return 0, 0
	}
	return uint64(info.Bavail) * uint64(info.Bsize), uint64(info.Blocks) * uint64(info.Bsize)
}

func openForSync(path string) (*os.File, error) { return os.Open(path) }
