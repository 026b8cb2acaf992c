package applier

import (
	"errors"
	"fmt"
)

var (
	// ErrFenced is returned for a command that is valid only in one Raft term, but was logged in another one. The
	// command was not applied.
	ErrFenced = errors.New("term is over")
	// ErrTooLarge is returned for a command larger than [MaxCommand]. The command was not logged.
	ErrTooLarge = errors.New("command too large for the log")
)

// ErrNewerSnapshot must be wrapped by [StateMachine].Restore if a newer binary has written the snapshot. The member
// then stops. Otherwise, Raft would try to restore the same snapshot again and again.
var ErrNewerSnapshot = errors.New("snapshot was written by a newer version")

// BadEntryError is returned if the log contains an entry that this binary cannot apply. The member
// stops at this entry, also after each restart.
type BadEntryError struct {
	Index uint64
	Err   error
}

func (e *BadEntryError) Error() string { return fmt.Sprintf("log entry %d: %v", e.Index, e.Err) }

// Unwrap returns the error in the field Err, for errors.Is.
func (e *BadEntryError) Unwrap() error { return e.Err }

// errTooOld is wrapped by errors about a binary that is too old for the log entries of its cluster.
var errTooOld = errors.New("binary is too old")
