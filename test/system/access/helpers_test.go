//go:build system || long

package access

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// localhost is the address from which all real programs come.
const localhost = "127.0.0.1"

// keysFile returns the path for a new keys file.
func keysFile(t *testing.T) string { return filepath.Join(t.TempDir(), "access.keys") }

// newKey adds a key to a keys file with "namesrv access key".
func newKey(t *testing.T, file, name string) rocketmq.Key {
	t.Helper()
	code, stdout, stderr := harness.Run(t, "access", "key", name, "--access-keys-file", file)
	words := strings.Fields(stdout)
	if code != 0 || len(words) != 2 || words[0] != name {
		t.Fatalf("namesrv access key: exit code %d\n%s%s", code, stdout, stderr)
	}
	return rocketmq.Key{Name: name, Secret: words[1]}
}

// expect sends a request from an address of this machine, and checks the code of the response. The connection stays open
// until the test ends, so that a broker that has registered over it is not removed.
func expect(t *testing.T, code int, from string, n *harness.Node, f *rocketmq.Frame) {
	t.Helper()
	ctx := harness.Context(t, 10*time.Second)
	conn, err := rocketmq.DialFrom(ctx, from, n.Client)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	response, err := conn.Call(ctx, f)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("request %d from %s at %s: code %d %s", f.Code, from, n.ID, response.Code, response.Remark)
	if response.Code != code {
		t.Errorf("request %d from %s at %s: code %d, want %d", f.Code, from, n.ID, response.Code, code)
	}
}

// awaitRoute waits until all peers route a topic to a broker address.
func awaitRoute(t *testing.T, c *harness.Cluster, topic, addr string) {
	t.Helper()
	for _, n := range c.Nodes {
		harness.Eventually(t, 30*time.Second, "the route of "+topic+" at "+n.ID, func() error {
			return harness.Contains(harness.Query(t, n.Client, rocketmq.RouteOf(topic)).Body, addr)
		})
	}
}

// command runs a namesrv command that must succeed, and logs and returns its output.
func command(t *testing.T, n *harness.Node, args ...string) string {
	t.Helper()
	out := harness.MustCommand(t, n, args...)
	t.Logf("namesrv %s\n%s", strings.Join(args, " "), out)
	return out
}

// awaitOutput repeats a namesrv command until it prints all given words, whatever its exit code.
func awaitOutput(t *testing.T, n *harness.Node, words []string, args ...string) {
	t.Helper()
	name := "namesrv " + strings.Join(args, " ")
	harness.Eventually(t, 15*time.Second, name, func() error {
		code, stdout, stderr := harness.Command(t, n, args...)
		for _, word := range words {
			if !strings.Contains(stdout+stderr, word) {
				return fmt.Errorf("no %q in:\n%s%s", word, stdout, stderr)
			}
		}
		t.Logf("%s: exit code %d\n%s%s", name, code, stdout, stderr)
		return nil
	})
}

// refusals returns how many requests that need a role a peer has refused, or has only reported.
func refusals(t *testing.T, n *harness.Node, role string, enforced bool) float64 {
	t.Helper()
	return harness.Metric(t, n, fmt.Sprintf(`namesrv_access_refused_total{enforced="%t",role=%q}`, enforced, role))
}

// checkNobodyRefused fails the test if a peer has refused or reported a request.
func checkNobodyRefused(t *testing.T, c *harness.Cluster) {
	t.Helper()
	for _, n := range c.Nodes {
		metrics, err := n.Scrape(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		harness.CheckWords(t, string(metrics), "namesrv_access_refused_total{")
		for line := range strings.Lines(string(metrics)) {
			if strings.HasPrefix(line, "namesrv_access_refused_total{") && !strings.HasSuffix(line, " 0\n") {
				t.Errorf("%s: %s%s", n.ID, line, harness.MustCommand(t, n, "access", "show"))
			}
		}
	}
}
