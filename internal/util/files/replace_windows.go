package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/windows"
)

const (
	renameLimit = 2 * time.Second
	renameDelay = 20 * time.Millisecond
)

// replaceTarget ignores the mode. The new file inherits the access list of its directory.
func replaceTarget(target string, text []byte, _ fs.FileMode) error {
	draft, err := os.CreateTemp(filepath.Dir(target), "."+filepath.Base(target))
	if err != nil {
		return err
	}
	defer os.Remove(draft.Name())
	_, err = draft.Write(text)
	if err = errors.Join(err, draft.Sync(), draft.Close()); err != nil {
		return err
	}
	return renameWhenClosed(draft.Name(), target)
}

// renameWhenClosed retries, because Windows refuses the rename while a reader or a virus scanner has either file open.
func renameWhenClosed(from, to string) error {
	for deadline := time.Now().Add(renameLimit); ; time.Sleep(renameDelay) {
		err := os.Rename(from, to)
		isOpen := errors.Is(err, windows.ERROR_ACCESS_DENIED) || errors.Is(err, windows.ERROR_SHARING_VIOLATION)
		if !isOpen || time.Now().After(deadline) {
			return err
		}
	}
}
