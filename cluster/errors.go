package cluster

import (
	"namesrv/cluster/applier"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/transport"
)

var (
	// ErrNoLeader is returned if no leader can be reached, and by a peer that is isolated for any other cause. The request
	// has certainly changed nothing.
	ErrNoLeader = errs.ErrNoLeader
	// ErrUnknownOutcome is returned if a command was sent to the leader, and nobody can say whether
	// it was or will be applied. This package never retries such a command.
	ErrUnknownOutcome = errs.ErrUnknownOutcome
	// ErrStopped is returned by calls that wait, such as [Node.Propose], when the node has stopped.
	ErrStopped = errs.ErrStopped
	// ErrOtherCluster is returned by [Open] if the data directory belongs to another cluster than the
	// peers in Config.Join.
	ErrOtherCluster = errs.ErrOtherCluster
	// ErrRemoved is returned by calls such as [Node.Propose] after the cluster has removed this member. [Open] also
	// returns it if the data directory is that of a removed member.
	ErrRemoved = errs.ErrRemoved
	// ErrRetired ends a member whose data is not that of its cluster any more, or is a copy of a running member's.
	// [Open] refuses its directory from then on.
	ErrRetired = errs.ErrRetired
	// ErrRefused is returned if the leader refuses to change the members or to hand over the leadership, for example
	// because too few voters would remain. Nothing was changed.
	ErrRefused = errs.ErrRefused
	// ErrTooNew is returned for a command that the binaries of some members possibly do not know yet. Nothing was logged.
	// The command succeeds once all members run a newer binary.
	ErrTooNew = errs.ErrTooNew
	// ErrUnreachable is returned if a member has not answered a message, neither directly nor through another member.
	// The member has possibly received the message nevertheless.
	ErrUnreachable = errs.ErrUnreachable
	// ErrInvalidEntry is returned for a command that the leader's binary cannot apply, because the command is damaged,
	// too large after decoding, or of a newer version. The command was not logged.
	ErrInvalidEntry = errs.ErrInvalidEntry
)

// These error types are defined in package transport, and repeated here so that callers of this package need not import it.
type (
	DuplicateError = transport.DuplicateError
	UntrustedError = transport.UntrustedError
	TermError      = transport.TermError
)

// These errors are defined in package transport, and repeated here so that callers of this package need not import it.
var (
	ErrNoPeer      = transport.ErrNoPeer
	ErrPeerUsesTLS = transport.ErrPeerUsesTLS
)

// These errors are defined in package applier, and repeated here so that callers of this package need not import it.
var (
	ErrFenced        = applier.ErrFenced
	ErrTooLarge      = applier.ErrTooLarge
	ErrNewerSnapshot = applier.ErrNewerSnapshot
)

// BadEntryError is returned if the log contains an entry that this binary cannot apply.
type BadEntryError = applier.BadEntryError

// MaxCommand is the maximum size of a command in the log, in bytes.
const MaxCommand = applier.MaxCommand

// Reason identifies the problem that an [Error] describes. A program can use it to choose advice for
// the operator. Reasons are sent between peers, so their text must not change.
type Reason = errs.Reason

// Reasons why the leader refuses to change the members or to hand over the leadership, or why a peer does not belong to
// the cluster that its operator expects.
const (
	NotAdmitted      = errs.NotAdmitted      // this peer does not belong to a cluster
	LostDirectory    = errs.LostDirectory    // a peer with an empty data directory wants to form a cluster that exists already
	FormedStandalone = errs.FormedStandalone // this peer has formed a cluster alone, but now other peers are expected
	BadAddress       = errs.BadAddress       // an address does not have the form HOST:PORT
	UnknownHost      = errs.UnknownHost      // the host name in an address does not resolve
	Unreachable      = errs.Unreachable      // nothing answers at an address
	NotAPeer         = errs.NotAPeer         // something else than a peer with the same TLS settings answers at an address
	OtherSecret      = errs.OtherSecret      // the peer at the given address has another secret or certificate
	OtherCluster     = errs.OtherCluster     // the peer at the given address belongs to another cluster
	OtherNode        = errs.OtherNode        // the peer at the given address has another node ID
	OtherAddress     = errs.OtherAddress     // the peer at the given address says that it has another address
	OtherJoinList    = errs.OtherJoinList    // the peer at the given address wants to form a cluster with other peers
	SameAddress      = errs.SameAddress      // the peer at the given address advertises that of another peer
	NotAMember       = errs.NotAMember       // the expected peers have a cluster that does not contain this peer's node ID
	Unconfirmed      = errs.Unconfirmed      // this founder has no log, and only a cluster with a leader knows whether it had one
	SameNode         = errs.SameNode         // two peers that want to form a cluster have the same node ID
	WasRemoved       = errs.WasRemoved       // the peer at the given address was removed from this cluster
	NodeInUse        = errs.NodeInUse        // a member with another data directory has the same node ID
	NewNodeID        = errs.NewNodeID        // a new peer with another node ID runs at the address of an unreachable member
	UnrelatedPeer    = errs.UnrelatedPeer    // a replacement has neither the node ID nor the address of the member
	AddressInUse     = errs.AddressInUse     // another member has the same address
	LoopbackAddress  = errs.LoopbackAddress  // a member has an address that other machines cannot reach, such as 127.0.0.1
	LoopbackListen   = errs.LoopbackListen   // the leader listens only on loopback; Address is where it should listen
	WrongAdvertise   = errs.WrongAdvertise   // the leader does not respond at the address that it advertises
	MembersChanged   = errs.MembersChanged   // somebody else has changed the members at the same time
	NoMajority       = errs.NoMajority       // too few voters would be reachable after the removal of a member
	NotVoter         = errs.NotVoter         // a member without a vote cannot become the leader
	IsReplica        = errs.IsReplica        // a replica cannot become the leader
	KeepsRole        = errs.KeepsRole        // too few voters would be reachable after a promotion or a demotion
	StaysReplica     = errs.StaysReplica     // the member that is to get a vote does not answer, or lacks committed log entries
	NotCaughtUp      = errs.NotCaughtUp      // the member does not answer, or lacks committed log entries
	Replaced         = errs.Replaced         // a recovery has replaced the cluster of this peer
	StillRunning     = errs.StillRunning     // this peer was recovered, but its former cluster still has a leader
	Contradicted     = errs.Contradicted     // the majority has other log entries or other tables than this peer
	Copied           = errs.Copied           // this peer's data directory is a copy of that of a running member
)

// Error describes a problem, but not what the operator can do about it. Programs can use its field Reason to add advice
// that names their own commands and settings. The fields Node and Address identify the peer that has the problem,
// Text describes it, and Kind is the error that errors.Is finds, such as [ErrRefused].
type Error = errs.Error
