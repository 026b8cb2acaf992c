package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-hclog"
	"go.etcd.io/bbolt"

	"namesrv/internal/util/files"
)

const (
	// compactFrom is the minimum size of a log file that is compacted, in bytes. Normally the file stays smaller,
	// because [Store.Run] deletes old entries.
	compactFrom = 256 << 20
	// compactBatch is how many bytes are copied in one transaction when a log file is compacted.
	compactBatch = 16 << 20

	compactedSuffix = ".compacted"
)

// removeUnfinished deletes files that are incomplete because the process was killed: snapshots, compacted copies of the
// log file, and the log of a peer that was killed while it formed or joined a cluster.
func (d *Dir) removeUnfinished() error {
	unfinished, err := fs.Glob(os.DirFS(d.path), snapshotsDir+"/*.tmp")
	if err != nil {
		return fmt.Errorf("find unfinished snapshots: %w", err)
	}
	unfinished = slices.DeleteFunc(unfinished, func(name string) bool { return !isSnapshotName(filepath.Base(name)) })
	for _, name := range append(unfinished, logFile+compactedSuffix, probeFile) {
		_ = os.RemoveAll(filepath.Join(d.path, name)) // these files only take space, and the disk may be read-only
	}
	if d.Identity().UUID != "" {
		return nil
	}
	if err := os.RemoveAll(filepath.Join(d.path, logFile)); err != nil {
		return fmt.Errorf("remove an unfinished file: %w", err)
	}
	return nil
}

// compactLog replaces a large log file with a smaller copy if at least half of the file is unused. bbolt itself never
// makes a file smaller. The file must not be open when compactLog is called.
func compactLog(path string, log hclog.Logger) error {
	info, err := os.Lstat(path) // do not follow a symbolic link, because renaming the compacted file would replace the link
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || info.Size() < compactFrom {
		return err
	}
	used, err := readAll(path)
	if err != nil || used > info.Size()/2 {
		return err
	}
	if err := copyLog(path, path+compactedSuffix); err != nil {
		log.Warn("The Raft log file is mostly empty but could not be compacted. Continuing with the existing file.",
			"file", path, "bytes", info.Size(), "error", err)
		_ = os.RemoveAll(path + compactedSuffix) // the next start tries again
		return nil
	}
	// If SyncDir fails, this peer must not start: after a power failure the old log file could
	// come back, without the votes and entries written since.
	if err := errors.Join(os.Rename(path+compactedSuffix, path), files.SyncDir(filepath.Dir(path))); err != nil {
		return fmt.Errorf("replace the log file with the compacted one: %w", err)
	}
	log.Info("compacted the Raft log file", "file", path, "bytes_before", info.Size(), "content_bytes", used)
	return nil
}

// copyLog copies the contents of a log file to a new file, and returns when they are on disk.
func copyLog(from, to string) (err error) {
	source, err := bbolt.Open(from, privateFile, &bbolt.Options{ReadOnly: true, Timeout: openTimeout})
	if err != nil {
		return fmt.Errorf("open %s: %w", from, err)
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	target, err := bbolt.Open(to, privateFile, boltOptions())
	if err != nil {
		return fmt.Errorf("create %s: %w", to, err)
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	if err := bbolt.Compact(target, source, compactBatch); err != nil {
		return fmt.Errorf("copy the log: %w", err)
	}
	return target.Sync()
}
