package tlslimit

import (
	"crypto/tls"
	"net"
	"sync/atomic"

	"namesrv/internal/util/socket"
)

// queuedConn is the connection below a server's TLS. Until the handshake is done, the code that runs after a read has a
// turn of the queue.
type queuedConn struct {
	limitedConn
	queue           *Queue
	restartDeadline func()

	hasBegun bool        // the handshake has had a turn
	hasTurn  atomic.Bool // Close can run on another goroutine
}

func (q *Queue) wrap(nc net.Conn, restartDeadline func()) *queuedConn {
	return &queuedConn{Conn: nc, left: maxHandshake, queue: q, restartDeadline: restartDeadline}
}

// Read implements net.Conn.
func (c *queuedConn) Read(b []byte) (int, error) {
	c.endTurn()
	n, err := c.limitedConn.Read(b)
	if c.done || err != nil {
		return n, err
	}
	switch {
	case c.hasBegun:
		c.queue.takeNext()
	case c.queue.takeFirst(func() bool { return socket.IsEstablished(c.Conn) }):
		c.hasBegun = true
		c.restartDeadline() // only once, so that a trickling client gains no time
	default:
		return 0, net.ErrClosed
	}
	c.hasTurn.Store(true)
	return n, nil
}

// Write implements net.Conn.
func (c *queuedConn) Write(b []byte) (int, error) {
	c.endTurn()
	return c.Conn.Write(b)
}

// Close implements net.Conn.
func (c *queuedConn) Close() error {
	c.endTurn()
	return c.Conn.Close()
}

func (c *queuedConn) endTurn() {
	if c.hasTurn.Load() && c.hasTurn.Swap(false) {
		c.queue.release()
	}
}

// callbacksBetweenTurns returns a configuration whose GetCertificate and VerifyConnection hold no turn. On the peer port,
// they read the secret file, and handshakes would otherwise wait for slow storage one after another.
func (c *queuedConn) callbacksBetweenTurns(cfg *tls.Config) *tls.Config {
	get, verify := cfg.GetCertificate, cfg.VerifyConnection
	if get == nil && verify == nil {
		return cfg // a clone would have its own session ticket keys
	}
	cfg = cfg.Clone()
	if get != nil {
		cfg.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			c.endTurn()
			defer c.nextTurn()
			return get(hello)
		}
	}
	if verify != nil {
		cfg.VerifyConnection = func(state tls.ConnectionState) error {
			c.endTurn()
			defer c.nextTurn()
			return verify(state)
		}
	}
	return cfg
}

func (c *queuedConn) nextTurn() {
	c.queue.takeNext()
	c.hasTurn.Store(true)
}
