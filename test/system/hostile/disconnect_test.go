//go:build system || long

package hostile

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestDisconnectBeforeTheResponse promises that the log shows the result of a write over HTTP even if the client closes
// its connection before the response: the write is either done or abandoned. Otherwise a client could hide what it changed.
func TestDisconnectBeforeTheResponse(t *testing.T) {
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
	admin, err := n.AdminClient()
	if err != nil {
		t.Fatal(err)
	}
	stored, err := admin.AllKV(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for i := range writes {
		key, result := fmt.Sprint("key", i), "abandoned"
		if _, isStored := stored["ns"][key]; isStored {
			result = "done"
		}
		if want := "key=" + key + " result=" + result; len(linesWith(strings.Join(lines, ""), want)) != 1 {
			t.Errorf("want one log line with %q: %q", want, lines)
		}
	}
}
