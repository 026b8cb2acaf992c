package tlsconf

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/settings"
	"namesrv/internal/tlsutil/certs"
	"namesrv/server/config"
)

// newCert creates a certificate, and its CA if necessary. It returns the path of the certificate
// file without the extension.
func newCert(t *testing.T, dir, name string, clientOnly bool) string {
	t.Helper()
	if _, err := os.Stat(filepath.Join(dir, "ca.pem")); err != nil {
		if _, err := certs.NewCA(dir, "test CA", 10); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := certs.New(dir, certs.Request{Name: name, Hosts: []string{"127.0.0.1"}, ClientOnly: clientOnly, Days: 1}); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

func withPeerCert(cfg *config.Config, ca, cert string) *config.Config {
	cfg.PeerCA, cfg.PeerCert, cfg.PeerKey = ca, cert+".pem", cert+"-key.pem"
	return cfg
}

func mustPeerTLS(t *testing.T, ca, cert string) *tls.Config {
	t.Helper()
	conf, err := Peer(withPeerCert(newConfig(t, nil), ca, cert))
	if err != nil {
		t.Fatal(err)
	}
	return conf
}

func TestPeerCertificates(t *testing.T) {
	dir := t.TempDir()
	own := newCert(t, dir, "n1", false)
	tests := []struct {
		name, cert string
		accepted   bool
	}{
		{"a peer", newCert(t, dir, "n2", false), true},
		{"a client of the same CA", newCert(t, dir, "client", true), false},
		{"a peer of another CA", newCert(t, filepath.Join(dir, "other"), "n3", false), false},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			here := mustPeerTLS(t, filepath.Join(dir, "ca.pem"), own)
			there := mustPeerTLS(t, filepath.Join(dir, "ca.pem"), tc.cert)
			if err := shakeHands(t, here, there); (err == nil) != tc.accepted {
				t.Errorf("as the caller: %v", err)
			}
			if err := shakeHands(t, there, here); (err == nil) != tc.accepted {
				t.Errorf("as the listener: %v", err)
			}
		})
	}
}

// shakeHands performs a TLS handshake between two configurations and returns the error of either
// side.
func shakeHands(t *testing.T, listening, calling *tls.Config) error {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	called := make(chan error, 1)
	go func() {
		conn, err := l.Accept()
		if err == nil {
			err = tls.Server(conn, listening).HandshakeContext(t.Context())
			conn.Close()
		}
		called <- err
	}()
	conn, err := net.DialTimeout("tcp", l.Addr().String(), 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	calling = calling.Clone()
	calling.ServerName = "127.0.0.1"
	if err := tls.Client(conn, calling).HandshakeContext(t.Context()); err != nil {
		conn.Close()
		<-called
		return err
	}
	return <-called
}

func TestSharedCAIsReported(t *testing.T) {
	dir := t.TempDir()
	cert := newCert(t, filepath.Join(dir, "peers"), "n1", false)
	newCert(t, filepath.Join(dir, "clients"), "c1", true)
	own, err := tls.LoadX509KeyPair(cert+".pem", cert+"-key.pem")
	if err != nil {
		t.Fatal(err)
	}
	peers, clients := filepath.Join(dir, "peers", "ca.pem"), filepath.Join(dir, "clients", "ca.pem")
	both := writeFile(t, readText(t, clients)+readText(t, peers))
	tests := []struct {
		name, setting, value string
		warned               bool
	}{
		{"one CA", settings.TLSServerTrust, peers, true},
		{"in a file of both", settings.TLSServerTrust, both, true},
		{"in the file of tls.config.file", settings.TLSConfigFile, writeFile(t, "tls.server.trustCertPath="+filepath.ToSlash(peers)), true},
		{"one each", settings.TLSServerTrust, clients, false},
		{"no CA for clients", settings.TLSServerTrust, "", false},
		{"a missing file", settings.TLSServerTrust, "/nonexistent", false},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			cfg := withPeerCert(newConfig(t, map[string]string{tc.setting: tc.value}), peers, cert)
			log := logInto(cfg)
			warnOfSharedCA(cfg, own)
			if warned := strings.Contains(log.String(), "[WARN]  the same CA signs peer and client certificates"); warned != tc.warned || strings.Count(log.String(), "\n") > 1 {
				t.Errorf("warned %v: %s", warned, log)
			}
		})
	}
}

func TestExpiringCertificateIsReported(t *testing.T) {
	now := time.Now()
	for left, want := range map[time.Duration]bool{31 * 24 * time.Hour: false, 29 * 24 * time.Hour: true, -time.Hour: true} {
		cfg := newConfig(t, nil)
		log := logInto(cfg)
		warnOfExpiry(cfg.Logger, "--peer-cert", tls.Certificate{Leaf: &x509.Certificate{NotAfter: now.Add(left)}}, now)
		if warned := strings.Contains(log.String(), "[WARN]  a certificate expires soon"); warned != want {
			t.Errorf("%v before its end: warned %v", left, warned)
		}
	}
}

func readText(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
