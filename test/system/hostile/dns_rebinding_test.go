//go:build system || long

package hostile

import (
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestDNSRebinding promises that a web page cannot use the HTTP port of a server without a token by resolving its own
// host name to 127.0.0.1. The browser then treats the server as the page's own site, so only the host name shows the
// attack.
func TestDNSRebinding(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1")
	harness.Put(t, n.Client, "key", "kept")
	const key = "/v1/kv/" + harness.Namespace + "/key"
	requests := []string{"GET /", "GET /metrics", "GET " + key, "DELETE " + key}
	for _, host := range []string{"evil.example", "localhost.evil.example", "127.0.0.1.evil.example"} {
		for _, request := range requests {
			if status := requestFromPage(t, n, host, request); status != http.StatusForbidden {
				t.Errorf("%s for %s: status %d, want 403", request, host, status)
			}
		}
	}
	harness.CheckKept(t, n, "key")
	for _, request := range requests {
		if status := requestFromPage(t, n, "localhost", request); status/100 != 2 {
			t.Errorf("%s for localhost: status %d, want success", request, status)
		}
	}
}

// requestFromPage sends a request such as "GET /" like a browser that has loaded a page from the given host. It returns
// the HTTP status.
func requestFromPage(t *testing.T, n *harness.Node, host, request string) int {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	req, err := http.NewRequestWithContext(harness.Context(t, 20*time.Second), method, "http://"+n.Admin+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Host = net.JoinHostPort(host, req.URL.Port())
	req.Header.Set("Origin", "http://"+req.Host)
	req.Header.Set("Sec-Fetch-Site", "same-origin")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	return resp.StatusCode
}
