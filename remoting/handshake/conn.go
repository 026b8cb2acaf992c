package handshake

import (
	"crypto/tls"
	"io"
	"net"
	"slices"
)

// minPeek is the least number of bytes for which conn.peek makes room. It is small, because a client can stay silent for
// minutes before its first request.
const minPeek = 512

// conn is an accepted connection whose first bytes Acceptor.Wrap has already read.
type conn struct {
	net.Conn
	replay []byte   // bytes that Acceptor.Wrap has already read, and that Read must return first
	remote net.Addr // client address from the PROXY header; nil without a header

	offered ForeignProtocol // see noteOffer; "" if there was no offer
}

// peek reads from the connection until c.replay has at least the given number of bytes.
func (c *conn) peek(size int) error {
	have := len(c.replay)
	if have >= size {
		return nil
	}
	b := slices.Grow(c.replay, max(size-have, minPeek))
	n, err := io.ReadAtLeast(c.Conn, b[have:cap(b)], size-have)
	c.replay = b[:have+n]
	return err
}

// discard removes n bytes from c.replay, and frees its memory after the last one.
func (c *conn) discard(n int) {
	if c.replay = c.replay[n:]; len(c.replay) == 0 {
		c.replay = nil
	}
}

// Read returns at first the bytes that Acceptor.Wrap has already read, and then reads from the connection.
func (c *conn) Read(b []byte) (int, error) {
	if c.replay == nil {
		return c.Conn.Read(b)
	}
	n := copy(b, c.replay)
	c.discard(n)
	return n, nil
}

// RemoteAddr returns the client address from the PROXY header. Without a header, it returns the address of the
// connection.
func (c *conn) RemoteAddr() net.Addr {
	if c.remote != nil {
		return c.remote
	}
	return c.Conn.RemoteAddr()
}

// NetConn returns the underlying connection, like the method of tls.Conn.
func (c *conn) NetConn() net.Conn { return c.Conn }

// restartDeadline gives a handshake that has waited for its turn the full time again.
func (c *conn) restartDeadline() {
	if accepted, ok := c.Conn.(interface{ RestartDeadline() }); ok {
		accepted.RestartDeadline()
	}
}

// tlsConn is an accepted connection after its TLS handshake.
type tlsConn struct {
	*tls.Conn
	client string
	closed func() // tells the inventory that the connection has ended
	first  *conn  // replays what awaitFirstBytes has read; nil if it was not called
}

// Read implements net.Conn.
func (c *tlsConn) Read(b []byte) (int, error) {
	if c.first != nil {
		return c.first.Read(b)
	}
	return c.Conn.Read(b)
}

// Close implements net.Conn.
func (c *tlsConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

// ClientName returns the common name in the client's certificate if Acceptor.NamesClients is true, and otherwise "".
func (c *tlsConn) ClientName() string { return c.client }
