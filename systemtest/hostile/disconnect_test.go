//go:build system || long

package hostile

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"namesrv/systemtest/harness"
)

// TestDisconnectBeforeTheAnswer promises that the log shows the result of a write over HTTP even if the client closes
// its connection before the answer. Otherwise a client could hide what it changed.
func TestDisconnectBeforeTheAnswer(t *testing.T) {
	const writes = 20
	n := harness.StartNode(t, "n1")
	for i := range writes {
		conn := harness.DialTCP(t, n.Admin).(*net.TCPConn)
		if _, err := fmt.Fprintf(conn, "PUT /v1/kv/ns/key%d HTTP/1.1\r\nHost: localhost\r\nContent-Length: 13\r\n\r\n{\"value\":\"x\"}", i); err != nil {
			t.Fatal(err)
		}
		if err := conn.CloseWrite(); err != nil {
			t.Fatal(err)
		}
	}
	var lines []string
	harness.Eventually(t, 10*time.Second, "a log line for each write", func() error {
		if lines = linesWith(harness.Log(t, n), "put kv"); len(lines) < writes {
			return fmt.Errorf("%d of %d", len(lines), writes)
		}
		return nil
	})
	if done := linesWith(strings.Join(lines, ""), "result=done"); len(done) != writes {
		t.Errorf("%d of %d log lines contain the result: %q", len(done), writes, lines)
	}
}
