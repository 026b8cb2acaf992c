package errs

// Reason identifies the problem that an [Error] describes. Reasons are sent between peers and stored on disk, so their
// text must not change.
type Reason string

// Package cluster documents the reasons.
const (
	NotAdmitted      Reason = "not admitted"
	LostDirectory    Reason = "lost directory"
	FormedStandalone Reason = "formed alone"
	BadAddress       Reason = "bad address"
	UnknownHost      Reason = "unknown host"
	Unreachable      Reason = "unreachable"
	NotAPeer         Reason = "not a peer"
	OtherSecret      Reason = "other secret"
	OtherCluster     Reason = "other cluster"
	OtherNode        Reason = "other node"
	OtherAddress     Reason = "other address"
	OtherJoinList    Reason = "other join list"
	SameAddress      Reason = "same address"
	NotAMember       Reason = "not a member"
	Unconfirmed      Reason = "unconfirmed"
	SameNode         Reason = "same node"
	WasRemoved       Reason = "was removed"
	NodeInUse        Reason = "node in use"
	NewNodeID        Reason = "new node ID"
	UnrelatedPeer    Reason = "unrelated peer"
	AddressInUse     Reason = "address in use"
	LoopbackAddress  Reason = "loopback address"
	LoopbackListen   Reason = "loopback listener"
	WrongAdvertise   Reason = "wrong advertised address"
	MembersChanged   Reason = "members changed"
	NoMajority       Reason = "no majority"
	NotVoter         Reason = "not a voter"
	IsReplica        Reason = "is replica"
	KeepsRole        Reason = "keeps role"
	StaysReplica     Reason = "stays replica"
	NotCaughtUp      Reason = "not caught up"
	Replaced         Reason = "replaced"
	StillRunning     Reason = "still running"
	Contradicted     Reason = "contradicted"
	Copied           Reason = "copied"
)
