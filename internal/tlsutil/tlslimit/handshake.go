package tlslimit

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
)

// maxHandshake is how many bytes the other end may send during a handshake. By default, Java accepts handshake messages
// of up to 32 KiB. The limit has room for two of them: a chain of certificates, and a list of trusted authorities.
const maxHandshake = 64 << 10

// ErrTooLarge means that the other end has sent too many bytes during a handshake.
var ErrTooLarge = errors.New("the TLS handshake is larger than 64 KiB: the other end sent too many certificates or " +
	"CA names")

type hookKey struct{}

// WithHandshakeHook returns a context with which [Client] calls begun before its handshake. This tells the caller of a
// dial function that the TCP connection was accepted, even if the handshake never ends.
func WithHandshakeHook(ctx context.Context, begun func()) context.Context {
	return context.WithValue(ctx, hookKey{}, begun)
}

// Client does the handshake of a client. After an error, the caller must close nc.
func Client(ctx context.Context, nc net.Conn, cfg *tls.Config) (*tls.Conn, error) {
	if begun, ok := ctx.Value(hookKey{}).(func()); ok {
		begun()
	}
	in := &limitedConn{Conn: nc, left: maxHandshake}
	return in.handshake(ctx, tls.Client(in, cfg))
}

// Server does the handshake of a server, in turns with the queue's other handshakes. It calls restartDeadline when the
// first turn begins, so that waiting does not count against the client. After an error, the caller must close nc.
func (q *Queue) Server(ctx context.Context, nc net.Conn, cfg *tls.Config, restartDeadline func()) (*tls.Conn, error) {
	in := q.wrap(nc, restartDeadline)
	defer in.endTurn()
	return in.handshake(ctx, tls.Server(in, in.callbacksBetweenTurns(cfg)))
}

// limitedConn is the connection below TLS.
type limitedConn struct {
	net.Conn
	left int  // bytes that the handshake may still read
	done bool // the limit no longer applies
}

func (in *limitedConn) handshake(ctx context.Context, c *tls.Conn) (*tls.Conn, error) {
	if err := c.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	in.done = true
	return c, nil
}

// Read implements net.Conn.
func (in *limitedConn) Read(b []byte) (int, error) {
	if in.done {
		return in.Conn.Read(b)
	}
	if in.left == 0 {
		return 0, ErrTooLarge
	}
	n, err := in.Conn.Read(b[:min(len(b), in.left)])
	in.left -= n
	return n, err
}

// NetConn returns the underlying connection, like the method of tls.Conn.
func (in *limitedConn) NetConn() net.Conn { return in.Conn }
