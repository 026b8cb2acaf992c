package handshake

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/tlsutil/certwatch"
	"namesrv/internal/tlsutil/tlslimit"
	"namesrv/internal/util/sysio"
)

// ClientTLS configures outgoing TLS connections. It corresponds to RocketMQ's class TlsHelper. The zero value trusts
// every server and has no client certificate.
type ClientTLS struct {
	Network  sysio.Network // nil is that of the operating system
	Limits   Limits
	Identity Identity // client certificate for servers that ask for one; may be empty
	// VerifyServer means that a connection fails unless a trusted authority has issued the server's certificate. The
	// trusted authorities are those in TrustFile or, if it is empty, those that the operating system trusts.
	VerifyServer bool
	TrustFile    string // trusted certificates in PEM format

	Inventory *certwatch.Inventory // lists these certificates and those of verified servers; may be nil
}

// NewDialer returns a function that connects to an address and completes the TLS handshake before ctx ends. NewDialer
// returns an error if the certificate files in cfg cannot be used. The returned function reads the files again when
// they change.
func NewDialer(cfg ClientTLS, logger hclog.Logger) (func(ctx context.Context, addr string) (net.Conn, error), error) {
	trust := cfg.TrustFile
	if !cfg.VerifyServer {
		trust = ""
	}
	s := Files{Identity: cfg.Identity, TrustFile: trust, Build: cfg.build,
		Use: certwatch.Brokers, Inventory: cfg.Inventory, Logger: logger}.source()
	return func(ctx context.Context, addr string) (net.Conn, error) {
		return cfg.dial(ctx, addr, s.config())
	}, s.load()
}

func (t ClientTLS) dial(ctx context.Context, addr string, cfg *tls.Config) (net.Conn, error) {
	nc, err := sysio.OrKernel(t.Network).Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	cfg = cfg.Clone()
	cfg.ServerName, _, _ = net.SplitHostPort(addr) // a proxy can choose the server by this name
	secured, err := tlslimit.Client(ctx, nc, cfg)
	if err != nil {
		_ = nc.Close()
		return nil, err
	}
	if t.VerifyServer { // only now has the server proved that it holds the key
		chains, _ := verifiedChains(secured.ConnectionState().PeerCertificates, cfg.RootCAs, x509.ExtKeyUsageServerAuth)
		t.Inventory.SawBroker(addr, presented(chains, cfg.RootCAs))
	}
	return secured, nil
}

func (t ClientTLS) build() (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true} // VerifyConnection below checks the certificate instead
	t.Limits.apply(cfg)
	if t.Identity.CertFile != "" || t.Identity.KeyFile != "" {
		pair, err := t.Identity.Load()
		if err != nil {
			return nil, err
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	if t.VerifyServer {
		trusted, err := LoadTrusted(t.TrustFile)
		if err != nil {
			return nil, err
		}
		cfg.RootCAs = trusted
		cfg.VerifyConnection = func(state tls.ConnectionState) error {
			return Verify(state.PeerCertificates, trusted, x509.ExtKeyUsageServerAuth)
		}
	}
	return cfg, nil
}
