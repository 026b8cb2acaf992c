package errs

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Errors that package cluster exports.
var (
	ErrNoLeader       = errors.New("no leader")
	ErrUnknownOutcome = errors.New("outcome unknown: leadership or connection lost after the command was sent")
	ErrStopped        = errors.New("cluster member is stopped")
	ErrOtherCluster   = errors.New("data directory belongs to another cluster")
	ErrRemoved        = errors.New("this peer was removed from its cluster")
	ErrRetired        = errors.New("this peer must not serve its data")
	ErrRefused        = errors.New("refused")
	ErrTooNew         = errors.New("not every peer knows this change yet")
	ErrUnreachable    = errors.New("peer cannot be reached")
	ErrInvalidEntry   = errors.New("refused, because it could not be applied")
)

var (
	// ErrStoppedWithoutEffect is the error of reads and writes that have not begun when the node stops.
	ErrStoppedWithoutEffect = fmt.Errorf("%w: %w", ErrNoLeader, ErrStopped)
	// ErrAbandoned wraps ErrNoLeader, like every error of a valid write that was certainly not logged.
	ErrAbandoned = fmt.Errorf("%w accepted the write before its client disconnected", ErrNoLeader)
	// ErrSuspended is how a member responds to a status request while its disk is failing.
	ErrSuspended = errors.New("the member has left Raft until its disk works again")
	// ErrLeaderDisk ends the wait for a membership change or a leadership transfer.
	ErrLeaderDisk = errors.New("the leader's disk has failed or hangs")
	// ErrNotCaughtUp says why a member cannot get a vote or the leadership.
	ErrNotCaughtUp = errors.New("it is unreachable or has not caught up with the log")
)

// Error describes a problem, but not what the operator can do about it. Programs can look at the field Reason to add
// advice that names their own commands and settings.
type Error struct {
	Kind    error  `json:"-"` // the error value that errors.Is finds in this error, such as ErrRefused; can be nil
	Reason  Reason `json:"reason,omitempty"`
	Node    string `json:"node,omitempty"`    // node ID of the peer with the problem
	Address string `json:"address,omitempty"` // HOST:PORT of the peer with the problem
	Text    string `json:"text"`

	OldNode string `json:"old_node,omitempty"` // node ID of the member that the peer would replace
	Replica bool   `json:"replica,omitempty"`  // whether that member is a replica
}

func (e *Error) Error() string {
	if e.Kind == nil || e.Reason == NotAdmitted { // "no leader" would suggest that the cluster is down
		return e.Text
	}
	return e.Kind.Error() + ": " + e.Text
}

// Unwrap returns the error in the field Kind, for errors.Is.
func (e *Error) Unwrap() error { return e.Kind }

// Refusal returns an [Error] that wraps [ErrRefused].
func Refusal(reason Reason, format string, args ...any) *Error {
	return &Error{Kind: ErrRefused, Reason: reason, Text: fmt.Sprintf(format, args...)}
}

// Peer identifies the peer that a problem concerns.
type Peer struct{ Node, Address string }

// Refusal returns an [Error] about this peer that wraps [ErrRefused].
func (p Peer) Refusal(reason Reason, format string, args ...any) *Error {
	err := Refusal(reason, format, args...)
	err.Node, err.Address = p.Node, p.Address
	return err
}

// FromRaft converts an error of Raft to [ErrNoLeader] if nothing was logged, and otherwise to [ErrUnknownOutcome].
func FromRaft(err error) error {
	for _, notLogged := range []error{raft.ErrNotLeader, raft.ErrEnqueueTimeout, raft.ErrLeadershipTransferInProgress} {
		if errors.Is(err, notLogged) {
			return fmt.Errorf("%w: %w", ErrNoLeader, err)
		}
	}
	return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
}
