package gate

import (
	"bufio"
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

// wrapPair creates a connection between a client and a server. It passes the client's end to the given function, which
// runs on another goroutine. It passes the server's end to Gate.Wrap, and returns the result.
func wrapPair(t *testing.T, use func(nc net.Conn)) (net.Conn, error) {
	t.Helper()
	g, err := New(Config{TLS: ServerTLS{SelfSigned: true}})
	if err != nil {
		t.Fatal(err)
	}
	near, far := net.Pipe()
	t.Cleanup(func() { _ = near.Close() })
	go func() {
		defer func() { _ = far.Close() }()
		use(far)
	}()
	return g.Wrap(near)
}

// TestLargeClientHello promises that a client cannot use up the memory of the server with a very large first message of
// the TLS handshake. Messages of 15 kB are still accepted, which is enough for large keys and certificates.
func TestLargeClientHello(t *testing.T) {
	for size, want := range map[int]error{15_000: nil, 30_000: ErrTLSMessage} {
		_, err := wrapPair(t, func(nc net.Conn) {
			names := slices.Repeat([]string{strings.Repeat("x", 99)}, size/100)
			_ = tls.Client(nc, &tls.Config{InsecureSkipVerify: true, NextProtos: names}).Handshake()
		})
		if !errors.Is(err, want) {
			t.Errorf("a message of %d bytes: %v, want %v", size, err, want)
		}
	}
}

// TestLargeMessageAfterHandshake promises that a client cannot use up the memory of the server with a large handshake
// message that it sends after the TLS handshake.
func TestLargeMessageAfterHandshake(t *testing.T) {
	wrapped, err := wrapPair(t, func(nc net.Conn) {
		seal := sealedClient(t, nc)
		text := make([]byte, 16<<10)
		text[0], text[1] = 11, 4 // the beginning of a TLS message with certificates: its type, and its length of 256 KiB
		for range 17 {
			if _, err := nc.Write(seal(text)); err != nil {
				return
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(wrapped); !errors.Is(err, ErrTLSMessage) {
		t.Errorf("the server returned %v, want %v", err, ErrTLSMessage)
	}
}

// newSealer returns a function that encrypts handshake messages as the client would. Tests need it because crypto/tls
// cannot send such messages after the handshake. It gets the secrets that the client has written to
// tls.Config.KeyLogWriter.
func newSealer(t *testing.T, secrets string) func(text []byte) []byte {
	_, line, _ := strings.Cut(secrets, "CLIENT_TRAFFIC_SECRET_0 ")
	secret, err := hex.DecodeString(strings.Fields(line)[1])
	if err != nil {
		t.Error(err)
	}
	derive := func(label string, size int) []byte {
		info := string([]byte{0, byte(size), byte(len("tls13 " + label))}) + "tls13 " + label + "\x00"
		key, err := hkdf.Expand(sha256.New, secret, info, size)
		if err != nil {
			t.Error(err)
		}
		return key
	}
	block, err := aes.NewCipher(derive("key", 16))
	if err != nil {
		t.Error(err)
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		t.Error(err)
	}
	iv, sequence := derive("iv", 12), uint64(0)
	return func(text []byte) []byte {
		nonce := slices.Clone(iv)
		binary.BigEndian.PutUint64(nonce[4:], binary.BigEndian.Uint64(iv[4:])^sequence)
		sequence++
		head := binary.BigEndian.AppendUint16([]byte{23, 3, 3}, uint16(len(text)+1+gcm.Overhead()))
		return gcm.Seal(head, nonce, append(slices.Clone(text), tlsHandshake), head)
	}
}

// sealedClient does a TLS 1.3 handshake as a client, and returns a function from newSealer.
func sealedClient(t *testing.T, nc net.Conn) (seal func(text []byte) []byte) {
	var secrets strings.Builder
	c := tls.Client(nc, &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13, KeyLogWriter: &secrets})
	if err := c.Handshake(); err != nil {
		t.Error(err)
	}
	return newSealer(t, secrets.String())
}

// TestHandshakeMessageDuringAWrite promises that the server refuses a late handshake message at once, even while the client
// does not read. It must not keep the parsed message until the write ends, nor encrypt two records at the same time.
func TestHandshakeMessageDuringAWrite(t *testing.T) {
	for name, message := range map[string][]byte{"unexpected": {0, 0, 0, 0}, "too long": {1, 0xff, 0, 0}} {
		t.Run(name, func(t *testing.T) {
			wrapped, err := wrapPair(t, func(nc net.Conn) {
				seal := sealedClient(t, nc)
				_, _ = nc.Read(make([]byte, 1)) // the server's write has begun
				_, _ = nc.Write(seal(message))
				<-t.Context().Done()
			})
			if err != nil {
				t.Fatal(err)
			}
			go func() { _, _ = wrapped.Write(make([]byte, 100)) }()
			stuck := time.AfterFunc(time.Minute, func() { _ = wrapped.Close() })
			if _, err := wrapped.Read(make([]byte, 1)); err == nil || !stuck.Stop() {
				t.Errorf("the message was accepted, or the read has waited for the write: %v", err)
			}
		})
	}
}

// TestKeyUpdatesAreLimited promises that the answers to a client's requests for new keys cannot pile up.
func TestKeyUpdatesAreLimited(t *testing.T) {
	below := &transport{limit: maxWithoutData}
	below.established.Store(true)
	_, _ = below.Write(make([]byte, maxUnsentReplies+1))
	if _, err := below.Read(make([]byte, 1)); !errors.Is(err, ErrTLSMessage) {
		t.Errorf("%v, want %v", err, ErrTLSMessage)
	}
}

// TestNoReadingAhead promises that crypto/tls gets one record at a time, so that all bytes count towards maxWithoutData.
func TestNoReadingAhead(t *testing.T) {
	first, second := []byte{23, 3, 3, 0, 2, 'a', 'b'}, []byte{22, 3, 3, 0, 1, 'c'}
	below := &transport{in: bufio.NewReader(bytes.NewReader(slices.Concat(first, second))), limit: maxWithoutData}
	below.tlsMu.Lock()
	for _, want := range [][]byte{first, second} {
		got := make([]byte, 100)
		if n, err := below.Read(got); err != nil || !bytes.Equal(got[:n], want) {
			t.Errorf("read %v, %v, want %v", got[:n], err, want)
		}
	}
}
