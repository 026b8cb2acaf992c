package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"namesrv/cluster/disk"
	"namesrv/internal/files"
)

const accessWrite = 2 // mode W_OK of the system call access(2)

// createDataDir creates the data directory if it is missing, and checks that this process can write to it.
func createDataDir(dir string) error {
	err := files.MkdirAll(dir, 0o700)
	if err == nil {
		err = syscall.Access(dir, accessWrite)
	}
	if errors.Is(err, syscall.EROFS) && disk.ReadIdentity(dir).UUID != "" {
		return nil // a member answers from what is stored, until its disk works again
	}
	if err != nil {
		return unusableDataDir(dir, err)
	}
	return nil
}

// unusableDataDir explains an error about the data directory. The default directory is ~/namesrv/raft. It cannot be
// created if the user has downloaded the program to the file ~/namesrv.
func unusableDataDir(dir string, err error) error {
	for path := dir; errors.Is(err, syscall.ENOTDIR) && path != filepath.Dir(path); path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && !info.IsDir() {
			return fmt.Errorf("data directory %s cannot be created, because %s is a file: move this file to another place, such as /usr/local/bin, or choose another directory with --data-dir", dir, path)
		}
	}
	fix := "make it writable for this user"
	switch {
	case errors.Is(err, syscall.ENOSPC):
		fix = "free some space"
	case errors.Is(err, syscall.EROFS):
		fix = "mount it for writing"
	}
	return fmt.Errorf("data directory %s is not writable: %w: %s, or choose another with --data-dir", dir, err, fix)
}
