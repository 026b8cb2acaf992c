// Package tlslimit limits what the other end of a TLS handshake can cost before it has proved anything.
//
// Memory: package crypto/tls parses up to 256 KiB of certificates. With many empty names in them, the result takes
// 20 MB, and stays in memory as long as the connection. So a handshake may read only 64 KiB.
//
// CPU time: a server's handshake computes for about a millisecond, and thousands of clients reconnect at once when a
// floating IP moves. In Go's run queue, they would delay Raft's heartbeats by seconds. So they wait in a [Queue].
package tlslimit
