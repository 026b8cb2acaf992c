// Package handshake prepares connections for the RocketMQ protocol: it reads PROXY headers and does the TLS handshake.
// It also establishes outgoing TLS connections.
//
// # Incoming connections
//
// [Acceptor.Wrap] reads the first bytes of a connection, as the Apache name server does (RocketMQ NettyRemotingServer):
//
//  1. The text "PROXY", or the signature of version 2 of the PROXY protocol, is the beginning of a PROXY header. The
//     gate removes it.
//  2. The byte 0x16 is the beginning of a TLS handshake.
//  3. Everything else is plain text. A RocketMQ frame begins with its length. If its first byte were 0x16, the frame
//     would have 369 MB, which is not allowed.
//
// Anyone can send a PROXY header. Its address is only for logs, and must not decide what a client may do.
//
// # Certificates
//
// The gate supports TLS 1.2 and 1.3. It does not check host names, because clients and brokers know each other by IP
// address. It checks at most once a second whether the certificate files have changed. If new files are not usable, it
// continues with the old ones. Existing connections are not affected.
//
// TLS is that of package crypto/tls. Package tlslimit limits the size of a handshake, and how many compute at once.
//
// # Concurrency
//
// All methods may be called from any goroutine. Apart from waiting for a handshake's turn, [Acceptor.Wrap] blocks at most
// until the deadline of the connection, and the function from [NewDialer] until its context ends.
package handshake
