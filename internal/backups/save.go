package backups

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"namesrv/internal/util/files"
)

const (
	partialPrefix  = ".namesrv-partial-"
	abandonedAfter = time.Hour // a partial file that is unchanged for this long was left by a crash
)

// Save stores the output of write as a new backup, atomically and durably, and returns its timestamp. It creates the
// directory if needed.
func (d Dir) Save(write func(io.Writer) error) (time.Time, error) {
	at := time.Now().Truncate(time.Second)
	if err := files.MkdirAll(d.Path, 0o700); err != nil {
		return time.Time{}, err
	}
	d.removeAbandoned()
	partial, err := files.CreateTemp(d.Path, partialPrefix)
	if err != nil {
		return time.Time{}, files.HideTemporary(d.Path, err)
	}
	defer os.Remove(partial.Name())
	if err = cmp.Or(write(partial), partial.Sync(), partial.Close()); err == nil {
		at, err = d.publish(partial.Name(), at)
	}
	if err != nil {
		return time.Time{}, files.HideTemporary(d.Path, err)
	}
	return at, files.Sync(d.File(at))
}

// publish gives a complete file its final name. If another cluster has taken that name, it uses the next free second.
func (d Dir) publish(partial string, at time.Time) (time.Time, error) {
	for ; ; at = at.Add(time.Second) {
		if os.Link(partial, d.File(at)) == nil { // unlike a rename, this never replaces a file
			return at, nil
		}
		_, err := os.Lstat(d.File(at))
		lacksHardLinks := errors.Is(err, fs.ErrNotExist)
		if lacksHardLinks || d.owns(at) {
			return at, os.Rename(partial, d.File(at))
		}
		if err != nil {
			return at, err
		}
	}
}

// removeAbandoned ignores errors, because leftovers must not prevent a backup.
func (d Dir) removeAbandoned() {
	entries, _ := os.ReadDir(d.Path)
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), partialPrefix) {
			continue
		}
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > abandonedAfter {
			_ = os.Remove(filepath.Join(d.Path, entry.Name()))
		}
	}
}
