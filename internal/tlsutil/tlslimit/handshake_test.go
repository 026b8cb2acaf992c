package tlslimit

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"slices"
	"testing"
	"time"
)

// configWith returns a configuration for either end, with a chain of the given number of small certificates.
func configWith(t *testing.T, certificates int) *tls.Config {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	chain := tls.Certificate{Certificate: slices.Repeat([][]byte{der}, certificates), PrivateKey: private}
	return &tls.Config{Certificates: []tls.Certificate{chain}, ClientAuth: tls.RequireAnyClientCert, InsecureSkipVerify: true}
}

func connect(t *testing.T) (ours, theirs net.Conn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if ours, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if theirs, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ours.Close(); theirs.Close() })
	return ours, theirs
}

func serverWithoutQueue(ctx context.Context, nc net.Conn, cfg *tls.Config) (*tls.Conn, error) {
	return new(Queue).Server(ctx, nc, cfg, func() {})
}

// TestOnlyTheHandshakeIsLimited promises that both ends refuse a long chain, and that any amount of data can follow a
// short one.
func TestOnlyTheHandshakeIsLimited(t *testing.T) {
	for certificates, want := range map[int]error{3: nil, 200: nil, 600: ErrTooLarge} {
		for _, isServer := range []bool{false, true} {
			ours, theirs := connect(t)
			handshake, other := Client, tls.Server(theirs, configWith(t, certificates))
			if isServer {
				handshake, other = serverWithoutQueue, tls.Client(theirs, configWith(t, certificates))
			}
			go func() { _, _ = other.Write(make([]byte, 10*maxHandshake)) }()
			c, err := handshake(t.Context(), ours, configWith(t, 1))
			if err == nil {
				_, err = io.ReadFull(c, make([]byte, 10*maxHandshake))
			}
			if !errors.Is(err, want) {
				t.Errorf("%d certificates, server %v: %v, want %v", certificates, isServer, err, want)
			}
		}
	}
}
