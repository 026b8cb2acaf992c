package transport

import (
	"context"

	"namesrv/cluster/clusterpb"
)

// Kind is the kind of a request. A number is never reused for another kind.
type Kind byte

// Kinds of requests. The payloads are messages of package clusterpb unless noted otherwise.
const (
	KindIntroduce Kind = 1 // asks a peer to describe itself
	KindAdmit     Kind = 2 // makes a peer a member of a cluster
	KindTerm      Kind = 3 // asks a member for its Raft term; the response has 8 bytes
	KindReadIndex Kind = 4 // asks the leader for a read index
	KindPropose   Kind = 5 // asks the leader to log an entry
	KindStatus    Kind = 6 // asks a member for its status; the member answers once it has applied the log up to a requested index
	KindMessage   Kind = 7 // sends a member a message of the program that uses package cluster; the member can pass it on
	KindChange    Kind = 8 // asks the leader to change the members or to hand over the leadership; the payload is JSON
	KindRefused   Kind = 9 // asks a member whether the port of a third member refuses its connections; the payload is the member ID of the third member

	KindChecksum   Kind = 10 // asks a member for a checksum of its replicated state
	KindComparison Kind = 11 // tells a member the result of comparing the checksums; the response is empty
	KindEcho       Kind = 12 // carries any bytes, and gets them back after the time of the newest write, in 8 bytes
	KindTrial      Kind = 13 // asks a voter for its status, with the time in which it could commit
	KindConnect    Kind = 14 // asks a voter to open Raft connections to the other voters; the response is empty
	KindRevoke     Kind = 15 // revokes a member's read lease; the request and the response are empty
	KindSilent     Kind = 16 // asks a voter for its status if it finds the leader silent; the payload is the 8-byte term
	KindDismiss    Kind = 17 // confirms a peer's removal; the payload is the 8-byte index of a configuration without it

	KindCheckAddress Kind = 18 // asks a member to connect to the address that the sender advertises
	KindCheckPort    Kind = 19 // succeeds if an address refuses the member's connections; the payload is HOST:PORT
)

// Status tells how a request ended.
type Status byte

// Statuses of a response. If the status is not StatusOK, the payload is a text that explains the problem, unless noted
// otherwise.
const (
	StatusOK          Status = 0
	StatusError       Status = 1
	StatusNoLeader    Status = 2 // no leader could be reached; the requested change was certainly not made
	StatusUnknown     Status = 3 // nobody can say whether the requested change was made or will be made
	StatusTooLarge    Status = 4
	StatusForbidden   Status = 5  // the sender is not known to be a member, or the kind of request is unknown
	StatusRefused     Status = 6  // the requested change was refused, and nothing was changed; the payload is JSON
	StatusLate        Status = 7  // the request arrived after its deadline; nothing was done
	StatusTooNew      Status = 8  // some member does not know this kind of log entry yet; nothing was logged
	StatusInvalid     Status = 9  // the peers could not apply this log entry, so it was not logged
	StatusUnreachable Status = 10 // the message could not be passed on to its receiver
	StatusSuspended   Status = 11 // the member has left Raft until its disk works again
)

// Request is a request that another peer has sent.
type Request struct {
	Kind    Kind
	From    string // member ID of the sender; anybody can claim it on a connection that is not trusted
	Payload []byte
}

// Response answers a request.
type Response struct {
	Status  Status
	Payload []byte
}

// errorResponse returns a response with an error status and an explanation.
func errorResponse(status Status, text string) Response {
	return Response{Status: status, Payload: []byte(text)}
}

// LocalMember gives a [Network] access to the member to which it belongs. Package cluster implements it. Many goroutines call
// its methods at the same time.
type LocalMember interface {
	// Identity returns the ID of this member and the UUID of its cluster. The UUID is "" if this peer does not belong
	// to a cluster yet.
	Identity() (member, cluster string)
	// Levels returns the highest feature level that this binary supports, and the feature level of the cluster. The
	// feature level says which log entries a binary can apply.
	Levels() (known, cluster uint32)
	// CheckLevels returns an error if this binary or that of another member is too old for the cluster. The two members
	// then do not connect to each other. The parameters are the results of Levels at the other member.
	CheckLevels(member string, known, cluster uint32) error
	// Committed returns the newest log entry that this member knows to be committed, or nil. ok is false while it has not read
	// its log yet.
	Committed() (p *clusterpb.Position, ok bool)
	// Contradicts reports whether this member has another entry at the same index that is committed, or has the same
	// term. p can be nil.
	Contradicts(p *clusterpb.Position) bool
	// Address returns the HOST:PORT of a member in the newest Raft configuration on this peer.
	Address(member string) (addr string, ok bool)
	// Serve answers a request from another peer. It must answer KindTerm and KindRevoke without waiting, because this
	// peer reads no other request from the same connection in the meantime.
	Serve(ctx context.Context, req Request) Response
	// Disconnected is called when a Raft connection from another member to this one has ended. It must return without
	// waiting for anything.
	Disconnected(member string)
	// Duplicated is called if another process has the same member ID as this one, and runs at the address in the Raft
	// configuration. This process must then exit.
	Duplicated(err *DuplicateError)
}
