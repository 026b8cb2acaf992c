package tlslimit

import (
	"crypto/tls"
	"net"
	"time"
)

// NewListener is like tls.NewListener, with the limits of [Queue.Server]. The connections are of the type *tls.Conn, and
// net/http does the handshake. It must be complete within timeout of its first turn. NewListener ignores
// cfg.GetConfigForClient and cfg.VerifyConnection.
func NewListener(l net.Listener, cfg *tls.Config, timeout time.Duration) net.Listener {
	first := cfg.Clone()
	first.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		own := cfg.Clone()
		own.VerifyConnection = func(tls.ConnectionState) error { // the last callback of every handshake
			hello.Conn.(*queuedConn).done = true
			return nil
		}
		return own, nil
	}
	return tls.NewListener(&listener{Listener: l, timeout: timeout}, first)
}

type listener struct {
	net.Listener
	timeout time.Duration
	queue   Queue
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.queue.wrap(nc, func() { _ = nc.SetDeadline(time.Now().Add(l.timeout)) }), nil
}
