package tlsconf

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"namesrv/cluster/secret"
	"namesrv/internal/settings"
	"namesrv/internal/tlsutil/certwatch"
	"namesrv/internal/util/shell"
	"namesrv/remoting/handshake"
	"namesrv/server/config"
)

// Peer returns the TLS configuration for incoming and outgoing connections between peers. Each
// side proves that it has the cluster's secret, or shows a certificate of the peers' CA. The result
// is nil if neither is configured.
func Peer(cfg *config.Config) (*tls.Config, error) {
	switch {
	case cfg.PeerSecretFile != "":
		return secretTLS(cfg)
	case cfg.PeerCA != "":
		return reloadingTLS(cfg)
	}
	return nil, nil
}

func secretTLS(cfg *config.Config) (*tls.Config, error) {
	conf, err := secret.TLS(cfg.PeerSecretFile, cfg.Logger)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("--peer-secret-file: %w: copy it from another peer (in a container, "+
			"run namesrv cluster import-secret). If this is the first peer, create it by running: %s",
			err, shell.Command("namesrv cluster secret", cfg.PeerSecretFile))
	}
	if err != nil {
		return nil, fmt.Errorf("--peer-secret-file: %w", err)
	}
	return conf, nil
}

// reloadingTLS returns a configuration whose GetConfigForClient follows the files. Package transport calls that function
// for outgoing connections, too.
func reloadingTLS(cfg *config.Config) (*tls.Config, error) {
	host := cfg.PeerAdvertise.Host
	current, err := handshake.Files{
		Identity: handshake.Identity{CertFile: cfg.PeerCert, KeyFile: cfg.PeerKey}, TrustFile: cfg.PeerCA,
		Build: func() (*tls.Config, error) { return certificateTLS(cfg) },
		Checks: []func(*tls.Config) error{
			func(c *tls.Config) error { return checkPeer(handshake.OwnChain(c), c.RootCAs) },
			func(c *tls.Config) error { return c.Certificates[0].Leaf.VerifyHostname(host) },
		},
		Use: certwatch.PeerPort, Inventory: cfg.Certificates, Logger: cfg.Logger.Named("tls"),
	}.Watch()
	if err != nil {
		return nil, err
	}
	if err := checkOwn(cfg, current()); err != nil { // not fatal, because the other peers may trust more CAs
		cfg.Logger.Warn("other peers may reject this peer's certificate", "error", err)
	}
	conf := current().Clone()
	conf.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return current(), nil }
	return conf, nil
}

func certificateTLS(cfg *config.Config) (*tls.Config, error) {
	pool, skipped, err := handshake.ReadTrusted(cfg.PeerCA, x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
	if err != nil {
		return nil, fmt.Errorf("--peer-ca: %w", err)
	}
	warnOfSkipped(cfg, skipped)
	pair, err := handshake.Identity{CertFile: cfg.PeerCert, KeyFile: cfg.PeerKey}.Load()
	if err != nil {
		return nil, fmt.Errorf("--peer-cert and --peer-key: %w", err)
	}
	warnOfExpiry(cfg.Logger, "--peer-cert", pair, time.Now())
	warnOfSharedCA(cfg, pair)
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair},
		CurvePreferences: []tls.CurveID{tls.X25519MLKEM768, tls.X25519, tls.CurveP256}, // with P-521, each attempt of an attacker would cost milliseconds
		RootCAs:          pool, ClientCAs: pool, ClientAuth: tls.RequireAnyClientCert,  // checkPeer verifies the certificate
		VerifyConnection: func(state tls.ConnectionState) error { return checkPeer(state.PeerCertificates, pool) },
	}, nil
}

// CheckOwnCertificate returns an error if a peer with the same --peer-ca would reject this peer's certificate.
func CheckOwnCertificate(cfg *config.Config) error {
	if own, err := certificateTLS(cfg); err == nil { // otherwise, the peer has none, or Check reports the error
		return checkOwn(cfg, own)
	}
	return nil
}

func checkOwn(cfg *config.Config, own *tls.Config) error {
	hostErr := own.Certificates[0].Leaf.VerifyHostname(cfg.PeerAdvertise.Host)
	if err := errors.Join(checkPeer(handshake.OwnChain(own), own.RootCAs), hostErr); err != nil {
		return fmt.Errorf("--peer-cert %s: %w", cfg.PeerCert, err)
	}
	return nil
}

// checkPeer returns an error if the certificate of another peer is not valid for clients and for servers. A peer uses
// one certificate for both directions.
func checkPeer(chain []*x509.Certificate, pool *x509.CertPool) error {
	if err := handshake.Verify(chain, pool, x509.ExtKeyUsageClientAuth); err != nil {
		return err
	}
	if err := handshake.Verify(chain, pool, x509.ExtKeyUsageServerAuth); err != nil {
		return fmt.Errorf("the peer certificate must also be valid for server authentication: %w", err)
	}
	return nil
}

// warnOfSharedCA logs a warning if the certificates of peers and clients come from the same CA. Somebody who can get a
// client certificate might then also get a certificate that the peer port accepts.
func warnOfSharedCA(cfg *config.Config, own tls.Certificate) {
	values, err := loadTLSSettings(cfg)
	trust := values.text(settings.TLSServerTrust)
	if err != nil || trust == "" {
		return // ignore the error, because ClientGate reports it
	}
	clientCAs, _, err := handshake.ReadTrusted(trust, x509.ExtKeyUsageClientAuth)
	if err == nil && handshake.Verify([]*x509.Certificate{own.Leaf}, clientCAs, x509.ExtKeyUsageServerAuth) == nil {
		cfg.Logger.Warn("the same CA signs peer and client certificates, "+
			"so a client's certificate may be accepted on the peer port: create another CA for the peers",
			"--peer-ca", cfg.PeerCA, settings.TLSServerTrust, trust)
	}
}
