package gate

import (
	"crypto/tls"
	"net"
)

// maxWithoutData limits how many bytes a client may send over TLS without any data for the RocketMQ protocol among
// them. It is the size of the largest TLS record, because the server can decrypt a record only when all of it has
// arrived. This is also enough for the client's part of the TLS handshake, which usually has less than 2 KiB, or less
// than 10 KiB if the client sends certificates.
//
// Package crypto/tls keeps incomplete handshake messages of up to 256 KiB in memory, even after the handshake. Without
// this limit, a few thousand connections with such messages would use up the memory of the server.
const maxWithoutData = 5 + 18<<10

// tlsConn is a TLS connection on which the client cannot use up the memory of the server with handshake messages.
type tlsConn struct {
	*tls.Conn
	in *tlsInput
}

func newTLSConn(nc net.Conn, cfg *tls.Config) *tlsConn {
	in := &tlsInput{Conn: nc}
	return &tlsConn{Conn: tls.Server(in, cfg), in: in}
}

func (c *tlsConn) handshake() error {
	err := c.Handshake()
	c.in.withoutData = 0 // forget the size of the handshake, because the next TLS record may have the maximum size
	return err
}

// Read returns decrypted data of the client.
func (c *tlsConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.in.withoutData = 0
	}
	return n, err
}

// tlsInput is the connection from which a tlsConn reads the encrypted data. It limits how much the client may send
// before it sends data for the RocketMQ protocol.
type tlsInput struct {
	net.Conn
	withoutData int          // number of encrypted bytes that were read since tlsConn.Read last returned data
	yield       func() error // if not nil, called after each read, so that a flood of handshakes cannot occupy all CPUs
}

// Read reads encrypted bytes. It returns ErrTLSMessage if the last maxWithoutData bytes contained no data for the
// RocketMQ protocol.
func (i *tlsInput) Read(b []byte) (int, error) {
	left := maxWithoutData - i.withoutData
	if left == 0 {
		return 0, ErrTLSMessage
	}
	n, err := i.Conn.Read(b[:min(len(b), left)])
	i.withoutData += n
	if err == nil && i.yield != nil {
		if err := i.yield(); err != nil {
			return 0, err
		}
	}
	return n, err
}
