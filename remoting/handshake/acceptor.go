package handshake

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/tlsutil/certwatch"
	"namesrv/internal/tlsutil/tlslimit"
)

// Mode decides whether connections with and without TLS are accepted. It corresponds to TlsMode of RocketMQ.
type Mode int

// The values of Mode. Permissive is the default.
const (
	Permissive Mode = iota // accept connections with and without TLS
	Disabled               // accept only connections without TLS
	Enforcing              // accept only connections with TLS
)

// ParseMode returns the TLS mode with the given name. The names are those of the Apache name server. For an unknown name, it
// returns Permissive, like the Apache name server, and false.
func ParseMode(name string) (mode Mode, ok bool) {
	for mode := range Enforcing + 1 {
		if mode.String() == name {
			return mode, true
		}
	}
	return Permissive, false
}

// String returns the name of the TLS mode, as the Apache name server writes it.
func (m Mode) String() string { return [...]string{"permissive", "disabled", "enforcing"}[m] }

// Errors of Acceptor.Wrap, besides a ForeignProtocol and those of the network and of the TLS handshake.
var (
	ErrProxyHeader = errors.New("malformed PROXY header")
	ErrPlainText   = errors.New("the client used plain text, but TLS is required")
	ErrNoTLS       = errors.New("the client used TLS, but TLS is disabled or has no usable certificate")
)

// Config configures an Acceptor.
type Config struct {
	Mode   Mode
	TLS    ServerTLS    // TLS options; ignored if Mode is Disabled
	Logger hclog.Logger // logger; nil means that nothing is logged

	Inventory *certwatch.Inventory // lists the port's certificates and those of verified clients; may be nil
}

// Acceptor processes the beginning of accepted connections: it removes PROXY headers, and does the TLS handshake with
// clients that use TLS.
type Acceptor struct {
	mode  Mode
	files *tlsSource // certificate files; nil if TLS is disabled
	names bool       // see NamesClients

	inventory  *certwatch.Inventory
	handshakes tlslimit.Queue
}

// New returns an Acceptor. If it cannot use the certificate files, it returns an error in the mode Enforcing. Otherwise it
// logs a warning, and refuses TLS connections until the files are usable.
func New(cfg Config) (*Acceptor, error) {
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	g := &Acceptor{mode: cfg.Mode, inventory: cfg.Inventory}
	if cfg.Mode == Disabled {
		return g, nil
	}
	g.names = !cfg.TLS.SelfSigned && cfg.TLS.refusesUntrusted() && cfg.TLS.TrustFile != ""
	g.files = cfg.TLS.watched(cfg.Inventory, cfg.Logger).source()
	if err := g.files.load(); err != nil {
		if cfg.Mode == Enforcing {
			return nil, err
		}
		cfg.Logger.Warn("TLS connections are refused: the certificate files cannot be used", "error", err)
	}
	return g, nil
}

// NamesClients reports whether the name in a client's certificate can be believed: the gate verifies it with a file of
// authorities. Those of the operating system do not count, because they issue certificates to everybody.
func (a *Acceptor) NamesClients() bool { return a.names }

// Wrap removes a PROXY header from the connection nc, and does the TLS handshake if the client uses TLS. Reads from the
// returned connection give only the decrypted data that follows. Wrap blocks until it has read enough, or until the
// deadline of nc. A handshake may also wait for its turn. Wrap never closes nc, so the caller must do that after an
// error.
func (a *Acceptor) Wrap(nc net.Conn) (net.Conn, error) {
	c := &conn{Conn: nc}
	if err := c.takeProxyHeader(); err != nil {
		return nil, err
	}
	if rester, ok := nc.(interface{ Rest() }); ok && c.replay == nil { // after a PROXY header, the client may stay silent until its first request
		rester.Rest()
	}
	if err := c.peek(1); err != nil {
		return nil, err
	}
	switch foreign := recognize(c.replay); {
	case foreign != nil:
		return nil, foreign
	case c.replay[0] == tlsHandshake:
		return a.secure(c)
	case a.mode == Enforcing:
		return nil, ErrPlainText
	}
	return c, nil
}

// tlsHandshake is the first byte of every TLS connection.
const tlsHandshake = 0x16

// secure does the TLS handshake.
func (a *Acceptor) secure(c *conn) (net.Conn, error) {
	if a.mode == Disabled {
		return nil, ErrNoTLS
	}
	cfg := a.files.config()
	if cfg == nil {
		return nil, ErrNoTLS
	}
	secured, err := a.handshakes.Server(context.Background(), c, cfg, c.restartDeadline)
	if err != nil {
		return nil, c.explainHandshake(fmt.Errorf("TLS handshake: %w", err))
	}
	wrapped := &tlsConn{Conn: secured}
	if c.offered != "" {
		if err := c.awaitFirstBytes(wrapped); err != nil {
			return nil, err
		}
	}
	state := secured.ConnectionState()
	host, _, _ := net.SplitHostPort(c.RemoteAddr().String())
	wrapped.closed = a.inventory.SawClient(host, presented(state.VerifiedChains, cfg.ClientCAs))
	if len(state.VerifiedChains) > 0 { // the caller may close only the underlying connection
		runtime.AddCleanup(wrapped, func(closed func()) { closed() }, wrapped.closed)
	}
	if a.names && len(state.PeerCertificates) > 0 {
		wrapped.client = state.PeerCertificates[0].Subject.CommonName
	}
	return wrapped, nil
}
