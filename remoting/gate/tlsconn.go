package gate

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"sync"
	"time"
)

// closeTimeout is how long closing waits for room to send the last TLS record. Package crypto/tls waits just as long.
const closeTimeout = 5 * time.Second

// tlsConn is a TLS connection whose other end cannot harm this process with handshake messages.
//
// The mutex tlsMu serializes all calls into crypto/tls, and is released while waiting for the network. The reason is
// that Read parses and answers handshake messages even after the handshake. With a blocked Write, the parsed message would
// stay in memory, where it can be 17 times as large. Read also encrypts one of its answers without a lock.
type tlsConn struct {
	*tls.Conn
	transport *transport
	client    string // see ClientName

	reading sync.Mutex // this mutex is held during Read
	writing sync.Mutex // this mutex is held until encrypted data is sent, and guards the field below
	failed  error      // error of an earlier write, which may have sent half a record
}

// newTLSConn returns a connection that still needs its handshake. The parameter side is tls.Server or tls.Client.
func newTLSConn(nc net.Conn, side func(net.Conn, *tls.Config) *tls.Conn, cfg *tls.Config) *tlsConn {
	below := &transport{Conn: nc, in: bufio.NewReaderSize(nc, inputBuffer), limit: maxWithoutData}
	return &tlsConn{Conn: side(below, cfg), transport: below}
}

// ClientName returns the common name in the client's certificate if Gate.NamesClients is true, and otherwise "".
func (c *tlsConn) ClientName() string { return c.client }

func (c *tlsConn) handshake(ctx context.Context) error {
	c.transport.tlsMu.Lock()
	defer c.transport.tlsMu.Unlock()
	err := c.HandshakeContext(ctx)
	c.transport.withoutData = 0 // forget the size of the handshake, because the next TLS record may have the maximum size
	c.transport.established.Store(err == nil)
	return err
}

// Read returns decrypted data. Call it only after the handshake.
func (c *tlsConn) Read(b []byte) (int, error) {
	c.reading.Lock()
	defer c.reading.Unlock()
	c.transport.tlsMu.Lock()
	defer c.transport.tlsMu.Unlock()
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.transport.withoutData = 0
	}
	return n, err
}

// Write encrypts and sends data. It fails before the handshake.
func (c *tlsConn) Write(b []byte) (sent int, err error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	for sent < len(b) {
		part := b[sent:min(sent+maxPlaintext, len(b))]
		if err := c.sendLocked(func() error { _, err := c.Conn.Write(part); return err }); err != nil {
			return sent, err
		}
		sent += len(part)
	}
	return sent, nil
}

// sendLocked calls encrypt, and then sends all records that crypto/tls has produced so far.
func (c *tlsConn) sendLocked(encrypt func() error) error {
	if !c.transport.established.Load() {
		return net.ErrClosed
	}
	if c.failed == nil {
		c.failed = c.transport.send(encrypt)
	}
	return c.failed
}

// CloseWrite tells the other end that no more data follows.
func (c *tlsConn) CloseWrite() error {
	c.writing.Lock()
	defer c.writing.Unlock()
	return c.closeWriteLocked()
}

func (c *tlsConn) closeWriteLocked() error {
	return c.sendLocked(func() error {
		err := c.Conn.CloseWrite()
		_ = c.SetWriteDeadline(time.Now().Add(closeTimeout)) // replaces a deadline in the past, which crypto/tls has just set
		return err
	})
}

// Close closes the connection. It interrupts a Write that is under way.
func (c *tlsConn) Close() error {
	if c.writing.TryLock() {
		_ = c.closeWriteLocked()
		c.writing.Unlock()
	}
	return c.transport.Close()
}
