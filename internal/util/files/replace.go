package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Replace writes a file atomically: after a crash, the file has either the old or the new content. After a
// success, the new content survives a power failure.
// An existing file keeps its mode and its [Owner]. A new one gets the given mode and the owner of its directory.
// If path is a symbolic link, Replace keeps the link and replaces the file that the link points to.
// It returns an error for anything that is not a regular file, such as a device or a directory.
func Replace(path string, text []byte, mode fs.FileMode) error {
	target, err := Target(path)
	if err != nil {
		return err
	}
	if err := replaceTarget(target, text, mode); err != nil {
		return HideTemporary(path, err)
	}
	return Sync(target)
}

// HideTemporary replaces the path in an error by the path that the user gave. The original error
// names a temporary file, which would mean nothing to the user.
func HideTemporary(path string, err error) error {
	var ofFile *fs.PathError
	var ofMove *os.LinkError
	switch {
	case errors.As(err, &ofFile):
		return &fs.PathError{Op: "write", Path: path, Err: ofFile.Err}
	case errors.As(err, &ofMove):
		return &fs.PathError{Op: "write", Path: path, Err: ofMove.Err}
	}
	return err
}

// Target follows symbolic links and returns the path of the regular file that Replace would write.
// The file need not exist.
func Target(path string) (string, error) {
	found, err := os.Stat(path)
	switch {
	case err == nil && found.Mode().IsRegular():
		return filepath.EvalSymlinks(path)
	case err == nil:
		return "", fmt.Errorf("%s is not a regular file and was not changed: give the name of a file", path)
	case !errors.Is(err, fs.ErrNotExist):
		return "", err
	}
	to, err := os.Readlink(path)
	if err != nil { // path is no link, so the file will be created there
		return path, nil
	}
	if filepath.IsAbs(to) {
		return Target(to)
	}
	// The link contains a relative path, which starts at the directory of the link. It can begin with "..", so links in
	// the path of this directory must be resolved first.
	dir, err := filepath.EvalSymlinks(filepath.Dir(path))
	if err != nil {
		return "", err
	}
	return Target(filepath.Join(dir, to))
}
