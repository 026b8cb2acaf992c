package disk

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
)

var (
	// ErrInUse is returned when another process uses the data directory.
	ErrInUse = errors.New("data directory is in use by another process")
	// ErrOtherNode is returned when the data directory belongs to a peer with another node ID.
	ErrOtherNode = errors.New("data directory belongs to another node")
	// ErrNewerFormat is returned when a later release has written the data directory in a format that this one cannot read.
	ErrNewerFormat = errors.New("data directory has a newer format")
	// ErrNoMember is returned by [OpenExisting] for a directory without a log or without the identity of a member.
	ErrNoMember = errors.New("no cluster member data")
	// ErrDamaged is returned when a file is damaged or missing, or older than the other files. The directory must not
	// be used again, because the member could vote twice in the same term.
	ErrDamaged = errors.New("data directory is damaged")
	// ErrReplaced is returned when the data directory is no longer the one that this process has opened, as after a
	// volume was mounted over it.
	ErrReplaced = errors.New("data directory was replaced while this peer was running")
	// ErrHangs is the cause of a [WriteFailure] if a write has not returned yet.
	ErrHangs = fmt.Errorf("a write took longer than %v", writeLimit)
)

// WriteFailure says why a member cannot write to its disk.
type WriteFailure struct {
	Dir string // the data directory
	Err error
}

func (f *WriteFailure) Error() string { return fmt.Sprintf("disk error in %s: %v", f.Dir, f.Err) }

// Unwrap returns the error in the field Err, for errors.Is.
func (f *WriteFailure) Unwrap() error { return f.Err }

// Is also finds an error number of which bbolt has kept only the text.
func (f *WriteFailure) Is(target error) bool {
	errno, ok := target.(syscall.Errno)
	return ok && strings.Contains(f.Err.Error(), errno.Error())
}
