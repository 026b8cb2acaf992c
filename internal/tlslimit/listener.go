package tlslimit

import (
	"crypto/tls"
	"net"
)

// NewListener is like tls.NewListener, for a server that asks for no client certificates. The limit then applies to the
// client's first message. The connections are of the type *tls.Conn, so that net/http does the handshake under its own
// deadline. NewListener ignores cfg.GetConfigForClient.
func NewListener(l net.Listener, cfg *tls.Config) net.Listener {
	cfg = cfg.Clone()
	cfg.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		hello.Conn.(*input).done = true
		return nil, nil
	}
	return tls.NewListener(listener{l}, cfg)
}

type listener struct{ net.Listener }

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &input{Conn: nc, left: maxHandshake}, nil
}
