package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
)

var (
	// ErrNoLeader is returned if no leader can be reached, and by a peer that is alone for any other cause. The request
	// has certainly changed nothing.
	ErrNoLeader = errors.New("no leader")
	// ErrUnknownOutcome is returned if a command was sent to the leader, and nobody can say whether
	// it was or will be applied. This package never retries such a command.
	ErrUnknownOutcome = errors.New("outcome unknown: leadership or connection lost after the command was sent")
	// ErrStopped is returned by calls that wait, such as [Node.Propose], when the node has stopped.
	ErrStopped = errors.New("cluster member is stopped")
	// ErrOtherCluster is returned by [Open] if the data directory belongs to another cluster than the
	// peers in Config.Join.
	ErrOtherCluster = errors.New("data directory belongs to another cluster")
	// ErrRemoved is returned by calls such as [Node.Propose] after the cluster has removed this member. [Open] also
	// returns it if the data directory is that of a removed member.
	ErrRemoved = errors.New("this peer was removed from its cluster")
	// ErrRetired ends a member whose data is not that of its cluster any more. [Open] refuses its directory from then on.
	ErrRetired = errors.New("this peer must not serve its data")
	// ErrRefused is returned if the leader refuses to change the members or to hand over the leadership, for example
	// because too few voters would remain. Nothing was changed.
	ErrRefused = errors.New("refused")
	// ErrTooNew is returned for a command that the binaries of some members possibly do not know yet. Nothing was logged.
	// The command succeeds once all members run a newer binary.
	ErrTooNew = errors.New("not every peer knows this change yet")
	// ErrUnreachable is returned if a member has not answered a message, neither directly nor through another member.
	// The member has possibly received the message nevertheless.
	ErrUnreachable = errors.New("peer cannot be reached")
	// ErrInvalidEntry is returned for a command that the leader's binary cannot apply, because the command is damaged,
	// too large after decoding, or of a newer version. The command was not logged.
	ErrInvalidEntry = errors.New("refused, because it could not be applied")
)

// errStoppedWithoutEffect is the error of reads and commands that have not begun when the node stops.
var errStoppedWithoutEffect = fmt.Errorf("%w: %w", ErrNoLeader, ErrStopped)

// These error types are defined in package peer, and repeated here so that callers of this package need not import it.
type (
	DuplicateError = peer.DuplicateError
	UntrustedError = peer.UntrustedError
	TermError      = peer.TermError
)

// These errors are defined in package peer, and repeated here so that callers of this package need not import it.
var (
	ErrNoPeer      = peer.ErrNoPeer
	ErrPeerUsesTLS = peer.ErrPeerUsesTLS
)

// These errors are defined in package machine, and repeated here so that callers of this package need not import it.
var (
	ErrFenced        = machine.ErrFenced
	ErrTooLarge      = machine.ErrTooLarge
	ErrNewerSnapshot = machine.ErrNewerSnapshot
)

// BadEntryError is returned if the log contains an entry that this binary cannot apply.
type BadEntryError = machine.BadEntryError

// MaxCommand is the maximum size of a command in the log, in bytes.
const MaxCommand = machine.MaxCommand

// Reason identifies the problem that an [Error] describes. A program can use it to choose advice for
// the operator. Reasons are sent between peers, so their text must not change.
type Reason string

// Reasons why the leader refuses to change the members or to hand over the leadership, or why a peer does not belong to
// the cluster that its operator expects.
const (
	NotAdmitted     Reason = "not admitted"     // this peer does not belong to a cluster
	LostDirectory   Reason = "lost directory"   // a peer with an empty data directory wants to form a cluster that exists already
	FormedAlone     Reason = "formed alone"     // this peer has formed a cluster alone, but now other peers are expected
	BadAddress      Reason = "bad address"      // an address does not have the form HOST:PORT
	UnknownHost     Reason = "unknown host"     // the host name in an address does not resolve
	Unreachable     Reason = "unreachable"      // nothing answers at an address
	NotAPeer        Reason = "not a peer"       // something else than a peer with the same TLS settings answers at an address
	OtherSecret     Reason = "other secret"     // the peer at the given address has another secret or certificate
	OldRelease      Reason = "old release"      // the peer at the given address runs a release that cannot be in one cluster with this one
	OtherCluster    Reason = "other cluster"    // the peer at the given address belongs to another cluster
	OtherNode       Reason = "other node"       // the peer at the given address has another node ID
	OtherAddress    Reason = "other address"    // the peer at the given address says that it has another address
	OtherJoinList   Reason = "other join list"  // the peer at the given address wants to form a cluster with other peers
	SameNode        Reason = "same node"        // two peers that want to form a cluster have the same node ID
	WasRemoved      Reason = "was removed"      // the peer at the given address was removed from this cluster
	NodeInUse       Reason = "node in use"      // a member with another data directory has the same node ID
	AddressInUse    Reason = "address in use"   // another member has the same address
	LoopbackAddress Reason = "loopback address" // a member has an address that other machines cannot reach, such as 127.0.0.1
	MembersChanged  Reason = "members changed"  // somebody else has changed the members at the same time
	NoMajority      Reason = "no majority"      // too few voters would be reachable after the removal of a member
	NotVoter        Reason = "not a voter"      // a member without a vote cannot become the leader
	IsReplica       Reason = "is replica"       // a replica cannot become the leader
	KeepsRole       Reason = "keeps role"       // too few voters would be reachable after a promotion or a demotion
	StaysReplica    Reason = "stays replica"    // the member that is to get a vote does not answer, or lacks committed log entries
	NotCaughtUp     Reason = "not caught up"    // the member does not answer, or lacks committed log entries
	Replaced        Reason = "replaced"         // a recovery has replaced the cluster of this peer
	Contradicted    Reason = "contradicted"     // the majority has other log entries or other tables than this peer
)

// Error describes a problem, but not what the operator can do about it. Programs can look at the field Reason to add
// advice that names their own commands and settings.
type Error struct {
	Kind    error  `json:"-"` // the error value that errors.Is finds in this error, such as ErrRefused; can be nil
	Reason  Reason `json:"reason,omitempty"`
	Node    string `json:"node,omitempty"`    // node ID of the peer with the problem
	Address string `json:"address,omitempty"` // HOST:PORT of the peer with the problem
	Text    string `json:"text"`
}

func (e *Error) Error() string {
	if e.Kind == nil {
		return e.Text
	}
	return e.Kind.Error() + ": " + e.Text
}

// Unwrap returns the error in the field Kind, for errors.Is.
func (e *Error) Unwrap() error { return e.Kind }

// refusal returns an [Error] that wraps [ErrRefused].
func refusal(reason Reason, format string, args ...any) *Error {
	return &Error{Kind: ErrRefused, Reason: reason, Text: fmt.Sprintf(format, args...)}
}

// forPeer sets the fields Node and Address to the peer that has the problem, and returns e.
func (e *Error) forPeer(node, address string) *Error {
	e.Node, e.Address = node, address
	return e
}

// statusErrors lists the errors that a response can contain as a status code. The receiver converts the status back to
// the error, so that errors.Is also works there. If an error wraps several errors of this list, the first one in the
// list is sent.
var statusErrors = []struct {
	status peer.Status
	err    error
}{
	{peer.StatusInvalid, ErrInvalidEntry},
	{peer.StatusTooNew, ErrTooNew},
	{peer.StatusTooLarge, ErrTooLarge},
	{peer.StatusNoLeader, ErrNoLeader},
	{peer.StatusNoLeader, ErrFenced}, // the command was logged in another term and has no effect, so the sender may retry it as after ErrNoLeader
	{peer.StatusLate, ErrNoLeader},
	{peer.StatusUnknown, ErrUnknownOutcome},
	{peer.StatusUnreachable, ErrUnreachable},
	{peer.StatusSuspended, errSuspended},
}

// errorResponse returns the response for a request that failed. The last parameter is the status for errors that
// statusErrors does not contain.
func errorResponse(err error, other peer.Status) peer.Response {
	var refused *Error
	if errors.As(err, &refused) && errors.Is(refused, ErrRefused) {
		if raw, err := json.Marshal(refused); err == nil {
			return peer.Response{Status: peer.StatusRefused, Payload: raw}
		}
	}
	for _, known := range statusErrors {
		if errors.Is(err, known.err) {
			return peer.Response{Status: known.status, Payload: []byte(strings.TrimPrefix(err.Error(), known.err.Error()))}
		}
	}
	return peer.Response{Status: other, Payload: []byte(err.Error())}
}

// responseError returns the error in a response; nil if the request succeeded.
func responseError(r peer.Response) error {
	switch r.Status {
	case peer.StatusOK:
		return nil
	case peer.StatusRefused:
		refused := &Error{Kind: ErrRefused}
		if err := json.Unmarshal(r.Payload, refused); err != nil {
			return fmt.Errorf("%w: %w", ErrRefused, err)
		}
		return refused
	}
	text := string(r.Payload)
	for _, known := range statusErrors {
		if known.status != r.Status {
			continue
		}
		if text != "" && !strings.ContainsAny(text[:1], ": ") {
			text = ": " + text
		}
		return fmt.Errorf("%w%s", known.err, text)
	}
	return errors.New(text)
}
