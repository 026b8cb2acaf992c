package gate

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
)

// httpsOnly is the answer to a client that uses HTTP without TLS. Package net/http gives the same answer.
const httpsOnly = "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n"

// NewHTTPSListener returns a listener for an HTTPS server. Unlike a listener of package crypto/tls, it limits the memory
// that a client can use with handshake messages.
func NewHTTPSListener(l net.Listener, cfg *tls.Config) net.Listener { return httpsListener{l, cfg} }

type httpsListener struct {
	net.Listener
	cfg *tls.Config
}

// Accept returns the next connection. Its first Read does the TLS handshake.
func (l httpsListener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &httpsConn{tlsConn: newTLSConn(nc, tls.Server, l.cfg)}, nil
}

type httpsConn struct {
	*tlsConn
	begun bool // the TLS handshake has begun
}

// Read returns decrypted data of the client.
func (c *httpsConn) Read(b []byte) (int, error) {
	if !c.begun {
		c.begun = true
		err := c.handshake(context.Background())
		var noTLS tls.RecordHeaderError
		if errors.As(err, &noTLS) && noTLS.Conn != nil {
			_, _ = io.WriteString(noTLS.Conn, httpsOnly) // ignore the error, because the connection is closed anyway
		}
		if err != nil {
			return 0, err
		}
	}
	return c.tlsConn.Read(b)
}
