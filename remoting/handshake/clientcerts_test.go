package handshake

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/tlsutil/tlslimit"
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

// TestLargeCertificates promises that the server and the dialer accept a certificate with many names, up to the limit
// for a handshake.
func TestLargeCertificates(t *testing.T) {
	a, key := newAuthority(t), newKey(t)
	s := startServer(t, Config{TLS: ServerTLS{Identity: a.identity(t, "server"), ClientAuth: tls.RequireAndVerifyClientCert, TrustFile: a.certificateFile(t)}}, 0)
	name := &url.URL{Scheme: "spiffe", Host: "example.org", Path: "/" + strings.Repeat("x", 77)} // 100 bytes in a certificate
	for names, want := range map[int]error{500: nil, 700: tlslimit.ErrTooLarge} {
		template := &x509.Certificate{URIs: slices.Repeat([]*url.URL{name}, names), NotAfter: time.Now().Add(time.Hour)}
		shown := tls.Certificate{Certificate: [][]byte{sign(t, template, a.cert, &key.PublicKey, a.key).Raw}, PrivateKey: key}
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			if nc := client(s.dial(t), version, shown); want == nil {
				mustServe(t, nc)
			} else {
				mustRefuse(t, nc)
			}
		}
		if err := dialServerWith(t, shown); !errors.Is(err, want) {
			t.Errorf("dial a server with %d names: %v, want %v", names, err, want)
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
