package gate

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/url"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestClientCertificates(t *testing.T) {
	known := newAuthority(t)
	shown := map[string][]tls.Certificate{"no": nil, "trusted": known.newClientPair(t, "client"), "untrusted": newAuthority(t).newClientPair(t, "unknown")}
	tests := []struct {
		name   string
		auth   tls.ClientAuthType
		served []string // names of the client certificates that the server accepts
	}{
		{"none", tls.NoClientCert, []string{"no", "trusted", "untrusted"}},
		{"optional", tls.RequestClientCert, []string{"no", "trusted", "untrusted"}},
		{"optional, verified", tls.VerifyClientCertIfGiven, []string{"no", "trusted"}},
		{"required", tls.RequireAnyClientCert, []string{"trusted", "untrusted"}},
		{"required, verified", tls.RequireAndVerifyClientCert, []string{"trusted"}},
	}
	for _, tc := range tests {
		s := startServer(t, Config{TLS: ServerTLS{
			Identity: known.identity(t, "server"), ClientAuth: tc.auth, TrustFile: known.certificateFile(t),
		}}, 0)
		for version, number := range versions {
			for certificate, certs := range shown {
				t.Run(fmt.Sprintf("%s/%s/%s certificate", tc.name, version, certificate), func(t *testing.T) {
					nc := client(s.dial(t), number, certs...)
					served := number == 0
					for _, name := range tc.served {
						served = served || name == certificate
					}
					if served {
						mustServe(t, nc)
					} else {
						mustRefuse(t, nc)
					}
				})
			}
		}
	}
}

// TestExpensiveCertificatesAreRefused covers a server and a dialer that accept the certificates of any authority.
func TestExpensiveCertificatesAreRefused(t *testing.T) {
	a, key := newAuthority(t), newKey(t)
	s := startServer(t, Config{TLS: ServerTLS{Identity: a.identity(t, "server"), ClientAuth: tls.RequestClientCert}}, 0)
	for _, template := range []*x509.Certificate{
		{URIs: slices.Repeat([]*url.URL{{Path: "a"}}, maxCertificateURIs+1)},
		{DNSNames: slices.Repeat([]string{"a"}, maxCertificateBytes/3)},
	} {
		shown := tls.Certificate{Certificate: [][]byte{sign(t, template, template, &key.PublicKey, key).Raw}, PrivateKey: key}
		mustRefuse(t, client(s.dial(t), tls.VersionTLS12, shown))
		mustRefuse(t, client(s.dial(t), tls.VersionTLS13, shown))
		if err := dialServerWith(t, shown); err == nil {
			t.Error("the dialer accepts the certificate")
		}
	}
}

// dialServerWith connects a dialer to a server with the given certificate, and returns the error of the dialer.
func dialServerWith(t *testing.T, shown tls.Certificate) error {
	t.Helper()
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{shown}})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		if nc, err := l.Accept(); err == nil {
			_ = nc.(*tls.Conn).Handshake()
			_ = nc.Close()
		}
	}()
	dial, err := NewDialer(ClientTLS{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	nc, err := dial(t.Context(), l.Addr().String())
	if err == nil {
		_ = nc.Close()
	}
	return err
}

// TestClientCertificateAgainstTheSystem promises that a server without a TrustFile accepts a client certificate only
// if the operating system trusts it.
func TestClientCertificateAgainstTheSystem(t *testing.T) {
	a := newAuthority(t)
	s := startServer(t, Config{TLS: ServerTLS{Identity: a.identity(t, "server"), ClientAuth: tls.RequireAndVerifyClientCert}}, 0)
	mustRefuse(t, client(s.dial(t), tls.VersionTLS13, a.newClientPair(t, "client")...))
}
