package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// IsKnownEmpty reports whether a directory is missing or empty. It returns false if it cannot be read.
func IsKnownEmpty(dir string) bool {
	entries, err := os.ReadDir(dir)
	if err != nil {
		isMissing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
		_, err = os.Stat(NearestExisting(dir)) // fails for a link to a volume that is not mounted
		return isMissing && err == nil
	}
	return !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" })
}

// NearestExisting returns path, or its nearest parent that exists. A dangling symbolic link counts as existing.
func NearestExisting(path string) string {
	for {
		if _, err := os.Lstat(path); err == nil || path == filepath.Dir(path) {
			return path
		}
		path = filepath.Dir(path)
	}
}
