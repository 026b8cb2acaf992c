// Package transport is the peer port: the authenticated connections between members, which carry Raft's messages and
// our own requests. It does not know what the requests mean, and it never decides who is a member.
//
// # Wire format
//
// Every connection begins with one byte, 'R' for Raft or 'C' for requests. Then the dialling side
// sends a Hello and gets a HelloReply, both protobuf messages with a length prefix. They name the
// cluster, the sender and the member that the sender wants to reach. An R connection then carries
// the protocol of hashicorp/raft. A C connection carries frames, many requests at a time:
//
//	length    4 bytes  number of bytes that follow in this frame
//	id        8 bytes  number of the request; the response has the same number
//	kind      1 byte   [Kind] of a request, [Status] of a response
//	deadline  8 bytes  time on the clock of the peer that gets the request, in nanoseconds; 0 in a response
//	payload
//
// Numbers are big-endian.
//
// # Deadlines
//
// The deadline of a request is a time on the clock of the peer that gets the request. This peer sends the present
// time of its clock in the HelloReply, so that the sender can compute the deadline. If a request only said how much
// time is left, a connection that stalls could deliver a command long after its sender has given up, and the command
// could undo newer changes.
//
// # Trust
//
// A connection is trusted if both ends belong to the same cluster, and the sender has named the member that
// it wants to reach. This is decided once, in the handshake. A peer that does not belong to a cluster yet
// therefore refuses all senders that name a member. Senders that name no member can only make the requests
// [KindIntroduce] and [KindAdmit]. Without TLS, anyone who reaches the port can claim to be a member.
//
// If only one end uses TLS, the accepting end responds with a HelloReply in plain text that says so.
//
// Members also exchange their newest committed log entries. The one that is ahead compares, and refuses the connection if its log
// has another entry there.
//
// At most 32 incoming connections can be untrusted at a time. Each further one closes the oldest of them.
//
// # Concurrency
//
// All methods of a [Network] may be called from any goroutine. They hold no lock while they wait for
// other peers or call a method of [LocalMember].
package transport
