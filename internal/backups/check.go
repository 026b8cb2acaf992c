package backups

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"

	"namesrv/internal/util/files"
)

var (
	errNotDirectory = errors.New("not a directory")
	urlScheme       = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9+.-]*://`)
)

// CheckDir returns an error if path is a URL, is a file or is inaccessible. The directory need not exist yet. CheckDir
// blocks if the disk hangs.
func CheckDir(path string) error {
	if urlScheme.MatchString(path) {
		return fmt.Errorf("%q is a URL, %w: use a local path, or mount the remote storage", path, errNotDirectory)
	}
	if files.FileInTheWay(path) != "" {
		return fmt.Errorf("%q is %w", path, errNotDirectory)
	}
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
