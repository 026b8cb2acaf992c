package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// IsKnownEmpty reports whether a directory is missing or empty. It returns false if it cannot be read.
func IsKnownEmpty(dir string) bool {
	entries, err := os.ReadDir(dir)
	if err != nil {
		isMissing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
		_, err = os.Stat(nearestExisting(dir)) // fails for a link to a volume that is not mounted
		return isMissing && err == nil
	}
	return !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" })
}

// nearestExisting returns path, or its nearest parent that exists. A dangling symbolic link counts as existing.
func nearestExisting(path string) string {
	for {
		if _, err := os.Lstat(path); err == nil || path == filepath.Dir(path) {
			return path
		}
		path = filepath.Dir(path)
	}
}

// CheckCreatable predicts whether this process can create a directory with its parents, and write to it.
func CheckCreatable(dir string) error {
	if file := FileInTheWay(dir); file != "" {
		return &fs.PathError{Op: "access", Path: file, Err: syscall.ENOTDIR}
	}
	return CheckWritable(nearestExisting(dir))
}

// IsMountPoint reports whether something is mounted at an absolute path. It returns false on other systems than Linux.
// Device numbers would not reveal a bind mount from the same file system.
func IsMountPoint(path string) bool {
	const mountPointField = 4
	table, _ := os.ReadFile("/proc/self/mountinfo")
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line)
		if len(fields) > mountPointField && strings.ReplaceAll(fields[mountPointField], `\040`, " ") == path {
			return true
		}
	}
	return false
}
