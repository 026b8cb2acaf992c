package handshake

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"

	"namesrv/internal/util/sysio"
)

// ForeignProtocol is the error of Acceptor.Wrap for a client that has mistaken the client port for another service. Its
// value is the name of the protocol.
type ForeignProtocol string

// The protocols that an Acceptor recognizes.
const (
	GRPC ForeignProtocol = "gRPC"
	HTTP ForeignProtocol = "HTTP"
	MQTT ForeignProtocol = "MQTT"
	AMQP ForeignProtocol = "AMQP"
)

// Error implements error.
func (p ForeignProtocol) Error() string {
	return "the client used " + string(p) + ", but this port serves RocketMQ's remoting protocol"
}

// openings match the first bytes of each protocol. As the length of a frame, these would exceed 200 MB. Port scanners
// probe with HTTP/1.0, which is therefore left out.
var openings = map[ForeignProtocol]*regexp.Regexp{
	GRPC: regexp.MustCompile(`^PRI \* HTTP/2\.0`),
	HTTP: regexp.MustCompile(`^[A-Z]+ \S+ HTTP/1\.1`),
	MQTT: regexp.MustCompile(`(?s)^\x10.{1,4}\x00(\x04MQTT|\x06MQIsdp)`),
	AMQP: regexp.MustCompile(`^AMQP`),
}

// recognize returns a ForeignProtocol if the first bytes of a connection belong to one, and otherwise nil.
func recognize(first []byte) error {
	if len(first) == 0 || first[0] == 0 { // almost every frame begins with 0
		return nil
	}
	for protocol, opening := range openings {
		if opening.Match(first) {
			return protocol
		}
	}
	return nil
}

// noteOffer remembers which protocol a TLS client offers with ALPN. RocketMQ's clients offer none.
func noteOffer(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	var accepted *conn
	if limited, ok := hello.Conn.(interface{ NetConn() net.Conn }); ok {
		accepted, _ = limited.NetConn().(*conn)
	}
	switch {
	case accepted == nil:
	case slices.Contains(hello.SupportedProtos, "http/1.1"):
		accepted.offered = HTTP
	case slices.Contains(hello.SupportedProtos, "h2"):
		accepted.offered = GRPC
	}
	return nil, nil
}

// explainHandshake blames the protocol for a failed handshake, because a browser's real mistake is not that it distrusts
// the certificate. A health check that just disconnects stays what it is.
func (c *conn) explainHandshake(err error) error {
	switch {
	case c.offered != "" && !isHangUp(err):
		return fmt.Errorf("%w (%v)", c.offered, err) // behind a proxy that forwards frames, the TLS error is the cause
	case c.offered == GRPC:
		return GRPC
	}
	return err
}

// awaitFirstBytes checks what a client that has offered another protocol really sends, because a proxy can offer one
// and still forward frames. A gRPC client disconnects as soon as it sees that its offer was not accepted.
func (c *conn) awaitFirstBytes(secured *tlsConn) error {
	if rester, ok := c.Conn.(interface{ Rest() }); ok {
		rester.Rest()
	}
	secured.first = &conn{Conn: secured.Conn}
	err := secured.first.peek(1)
	switch {
	case err == nil:
		return recognize(secured.first.replay)
	case c.offered == GRPC && isHangUp(err):
		return GRPC
	}
	return err
}

func isHangUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, sysio.ECONNRESET)
}
