package tlslimit

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

// TestListener promises that an HTTPS server accepts large requests, and tells clients that they need HTTPS.
func TestListener(t *testing.T) {
	cfg := configWith(t, 1)
	cfg.ClientAuth = tls.NoClientCert
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(w, r.Body)
	})}
	served := make(chan error, 1)
	go func() { served <- server.Serve(NewListener(l, cfg, time.Minute)) }()
	defer func() { _ = server.Close(); <-served }()

	insecure := &tls.Config{InsecureSkipVerify: true}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: insecure}}
	defer client.CloseIdleConnections()
	body := strings.Repeat("x", 1<<20)
	if response := post(t, client, "https://"+l.Addr().String(), body); response != body {
		t.Errorf("the answer to a large request has %d bytes, want %d", len(response), len(body))
	}
	if response := post(t, client, "http://"+l.Addr().String(), ""); !strings.Contains(response, "HTTP request to an HTTPS server") {
		t.Errorf("the answer to a request without TLS: %q", response)
	}
}

// TestListenerRefusesLargeMessage promises that the server does not wait for the end of a first message above the limit.
func TestListenerRefusesLargeMessage(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	record := append([]byte{22, 3, 3, 0x40, 0, 1, 1}, make([]byte, 16<<10-2)...) // 16 KiB of a ClientHello of 64 KiB
	go func() { _, _ = client.Write(bytes.Repeat(record, 5)) }()
	c, err := NewListener(l, configWith(t, 1), time.Minute).Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.(*tls.Conn).Handshake(); !errors.Is(err, ErrTooLarge) {
		t.Errorf("%v, want %v", err, ErrTooLarge)
	}
}

// TestListenerEndsTurns has more clients than turns, which neither a finished nor a failed handshake may keep.
func TestListenerEndsTurns(t *testing.T) {
	useProcessors(t, 1)
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		cfg := configWith(t, 1)
		cfg.ClientAuth = tls.NoClientCert
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		hanging := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		})
		server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: hanging, ErrorLog: log.New(io.Discard, "", 0)}
		served := make(chan error, 1)
		go func() { served <- server.Serve(NewListener(l, cfg, time.Minute)) }()
		insecure := &tls.Config{InsecureSkipVerify: true, MaxVersion: version, ClientSessionCache: tls.NewLRUClientSessionCache(1)}
		client := &http.Client{Transport: &http.Transport{TLSClientConfig: insecure}}
		for i := range maxTurns() + 1 {
			post(t, client, "http://"+l.Addr().String(), "")
			response, err := client.Get("https://" + l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = response.Body.Close() }()
			if response.TLS.DidResume != (i > 0) {
				t.Errorf("%s, connection %d: resumed: %t", tls.VersionName(version), i, response.TLS.DidResume)
			}
		}
		_ = server.Close()
		<-served
	}
}

func post(t *testing.T, client *http.Client, url, body string) string {
	t.Helper()
	response, err := client.Post(url, "text/plain", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
