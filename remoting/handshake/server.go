package handshake

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/tlsutil/certwatch"
)

// ServerTLS configures TLS for incoming connections.
type ServerTLS struct {
	SelfSigned bool // create a certificate at the start and ignore all other fields except Limits
	Limits     Limits
	Identity   Identity
	ClientAuth tls.ClientAuthType
	TrustFile  string // trusted certificates in PEM format, to check the certificates of clients; if empty, those that the operating system trusts
}

// refusesUntrusted reports whether the server refuses client certificates that no trusted authority has issued.
func (t ServerTLS) refusesUntrusted() bool { return t.ClientAuth >= tls.VerifyClientCertIfGiven }

// watched returns the files from which the configuration is built.
func (t ServerTLS) watched(inventory *certwatch.Inventory, log hclog.Logger) Files {
	f := Files{Build: t.build, Use: certwatch.ClientPort, Logger: log}
	if t.SelfSigned {
		return f
	}
	f.Identity, f.Inventory = t.Identity, inventory
	if t.refusesUntrusted() {
		f.TrustFile = t.TrustFile
	}
	return f
}

// build makes a TLS configuration with a new key for session tickets. Therefore, after a change of the certificate
// files, clients cannot resume a session that began with a certificate which is no longer trusted.
func (t ServerTLS) build() (*tls.Config, error) {
	load := t.Identity.Load
	if t.SelfSigned {
		load, t.ClientAuth = selfSigned, tls.NoClientCert
	}
	pair, err := load()
	if err != nil {
		return nil, err
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}, ClientAuth: t.ClientAuth}
	cfg.GetConfigForClient = noteOffer
	t.Limits.apply(cfg)
	if t.refusesUntrusted() {
		cfg.ClientCAs, _, err = ReadTrusted(t.TrustFile, x509.ExtKeyUsageClientAuth)
	}
	return cfg, err
}

// selfSignedLifetime is how long a self-signed certificate is valid. No server runs for longer.
const selfSignedLifetime = 100 * 365 * 24 * time.Hour

// selfSigned creates a certificate that no authority has signed. It encrypts connections, but clients cannot check
// the identity of the server.
func selfSigned() (tls.Certificate, error) {
	now := time.Now()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("generate a key: %w", err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(now.UnixNano()),
		Subject:      pkix.Name{CommonName: "localhost"},
		NotBefore:    now.Add(-24 * time.Hour), // valid since yesterday, because the clock of a client can be slow
		NotAfter:     now.Add(selfSignedLifetime),
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("generate a self-signed certificate: %w", err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}
