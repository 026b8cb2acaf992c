package sockets

import (
	"net"
	"testing"
	"time"
)

// TestFullBuffersAreReset promises that all watched connections together hold a limited amount of unread data. A connection
// with little data stays open, and so does a trusted one.
func TestFullBuffersAreReset(t *testing.T) {
	const bytes = 50_000 // fits into a normal receive buffer
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	small, trusted := dialUnread(t, l, 1), dialUnread(t, l, 2*bytes)
	Trust(trusted)
	before := Resets()
	var full []net.Conn
	for range 2 * maxWatchedBytes / bytes {
		full = append(full, dialUnread(t, l, bytes))
	}
	poll := time.Tick(10 * time.Millisecond)
	for deadline := time.Now().Add(20 * time.Second); receivedBy(full) > maxWatchedBytes || Resets() == before; <-poll {
		if time.Now().After(deadline) {
			t.Fatalf("the connections still hold %d bytes after %d resets", receivedBy(full), Resets()-before)
		}
	}
	for name, c := range map[string]net.Conn{"almost empty": small, "trusted": trusted} {
		if _, err := c.Read(make([]byte, 1)); err != nil {
			t.Errorf("the %s connection: %v", name, err)
		}
	}
}

// dialUnread returns a connection from Dial to which the other end has sent the given number of bytes.
func dialUnread(t *testing.T, l net.Listener, bytes int) net.Conn {
	t.Helper()
	c, err := Dial(t.Context(), l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	other, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { other.Close() })
	_, _ = other.Write(make([]byte, bytes)) // fails if the connection has been reset already
	return c
}

func receivedBy(conns []net.Conn) (bytes int) {
	for _, c := range conns {
		bytes += Measure(c).Received
	}
	return bytes
}
