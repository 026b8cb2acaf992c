//go:build system || long

package hostile

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// forgedName contains line breaks and escape sequences. If the server printed it unchanged, its second line would look
// like an error message of the server, followed by coloured text.
const forgedName = "x\n2026-01-01T00:00:00.000Z [ERROR] namesrv: forged\r\x1b[31m\u009b1m\" result=done"

// logLine matches the beginning of every line that a server prints.
var logLine = regexp.MustCompile(`^(The Name Server boot success|  (brokers and clients|commands, metrics|data|next command): |\d{4}-\d\d-\d\dT\S+ \[[A-Z]+\] +namesrv[.:]|\{"@level":)`)

// TestForgedNames promises that a name with line breaks and escape sequences never starts a new line, neither in the
// log (as text or as JSON) nor in a table that a command prints.
func TestForgedNames(t *testing.T) {
	harness.Parallel(t)
	for _, format := range []string{"false", "true"} {
		t.Run("json="+format, func(t *testing.T) {
			n := harness.StartNode(t, "n1", "--log-json="+format)
			broker := rocketmq.Registration{Cluster: "cluster" + forgedName, Broker: "broker" + forgedName, Addr: "239.4.4.4:10911", Topics: []string{"topic" + forgedName, "t2"}}
			conn := harness.Dial(t, n.Client)
			harness.MustCall(t, conn, broker.Frame())
			harness.MustCall(t, conn, rocketmq.PutKV("ns"+forgedName, "key"+forgedName, forgedName))
			var text string
			harness.Eventually(t, 10*time.Second, "both events in the log", func() error {
				text = harness.Log(t, n)
				return errors.Join(harness.Contains([]byte(text), "broker registered"), harness.Contains([]byte(text), "put kv"))
			})
			for line := range strings.SplitSeq(strings.TrimSuffix(text, "\n"), "\n") {
				if !logLine.MatchString(line) || strings.ContainsAny(line, "\r\x1b\u009b") {
					t.Errorf("a forged or coloured line in the log: %q", line)
				}
			}
			for _, event := range []string{"broker registered", "put kv"} {
				if lines := linesWith(text, event); len(lines) != 1 || !strings.Contains(lines[0], "forged") {
					t.Errorf("want one line for %q, got %q", event, lines)
				}
			}
			for _, list := range []string{"broker", "topic"} {
				stdout := harness.MustCommand(t, n, list, "list")
				if rows := linesWith(stdout, "forged"); len(rows) != 1 || strings.ContainsAny(stdout, "\r\x1b\u009b") {
					t.Errorf("namesrv %s list prints %q", list, stdout)
				}
			}
		})
	}
}

// TestForgedSource promises that the log always shows the real address of a client. A client can send a PROXY header
// with another address, which the log shows in addition.
func TestForgedSource(t *testing.T) {
	n := harness.StartNode(t, "n1")
	conn := harness.DialTCP(t, n.Client)
	request := append([]byte("PROXY TCP4 10.9.8.7 10.0.0.1 1234 9876\r\n"), rocketmq.PutKV("ns", "key", "value").Encode()...)
	if _, err := conn.Write(request); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, 10*time.Second, "both addresses in the log", func() error {
		return harness.Contains([]byte(harness.Log(t, n)), `put kv: who="10.9.8.7:1234 via `+conn.LocalAddr().String()+`"`)
	})
}

// linesWith returns the lines of a text that contain the given word.
func linesWith(text, word string) (lines []string) {
	for line := range strings.Lines(text) {
		if strings.Contains(line, word) {
			lines = append(lines, line)
		}
	}
	return lines
}
