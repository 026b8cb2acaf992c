package files

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"
)

// ErrLocked is returned by [TryLock] if the file is locked already.
const ErrLocked = windows.ERROR_LOCK_VIOLATION

// TryLock locks a file until it is closed or the process ends.
func TryLock(f *os.File) error {
	const flags = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
	return windows.LockFileEx(windows.Handle(f.Fd()), flags, 0, 1, 0, new(windows.Overlapped))
}

// OpenDeletable opens a file for reading, and lets others delete it in the meantime. Unlike os.Open, os.OpenInRoot
// passes FILE_SHARE_DELETE.
func OpenDeletable(path string) (*os.File, error) {
	return os.OpenInRoot(filepath.Dir(path), filepath.Base(path))
}

// CheckWritable returns an error if this process cannot create files in a directory.
func CheckWritable(dir string) error {
	f, err := openForSync(dir)
	if err != nil {
		return err
	}
	return f.Close()
}

// Space returns the free and total bytes of a directory's file system, or zeros if they are unknown.
func Space(dir string) (free, size uint64) {
	name, err := windows.UTF16PtrFromString(dir)
	if err != nil || windows.GetDiskFreeSpaceEx(name, &free, &size, nil) != nil {
		return 0, 0
	}
	return free, size
}

// openForSync opens a file or directory for writing, because Windows refuses to flush it otherwise.
func openForSync(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|windows.O_FILE_FLAG_BACKUP_SEMANTICS, 0)
}
