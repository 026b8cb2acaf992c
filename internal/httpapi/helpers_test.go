package httpapi

import (
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.uber.org/goleak"

	"namesrv/admin/api"
	"namesrv/admin/client"
)

// The tests of this package cover single components, and inject failures as API calls. Those of package httpapi_test
// send requests to a real peer.

// TestMain ignores goroutines that wait for the Raft library, which leaves some requests unanswered when it stops.
func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*deferError).Error"))
}

// Log is a log in memory.
type Log struct {
	mu   sync.Mutex // guards the field below
	text strings.Builder
}

func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// NewClient returns a client of the HTTP API at a URL.
func NewClient(t *testing.T, url, token string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{URL: url, Token: token})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// IsKind reports whether a server has returned an error of a kind.
func IsKind(err error, kind api.Kind) bool {
	failed, ok := errors.AsType[*api.Error](err)
	return ok && failed.Kind == kind
}

// testCalls returns the callRunner of a peer that has a leader, and its log.
func testCalls() (*callRunner, *Log) {
	log := new(Log)
	cfg := Config{Translate: Translate, Timeout: 5 * time.Second, Logger: hclog.New(&hclog.LoggerOptions{Output: log})}
	return newCalls(cfg, func() api.Status { return api.Status{Leader: "n1", AppliedIndex: 42} }), log
}

// returning returns an API call with a fixed result.
func returning(response any, err error) callFunc {
	return func(*http.Request) (any, error) { return response, err }
}

// clientOf serves a handler for all paths, and returns a client for it.
func clientOf(t *testing.T, handler http.Handler) *client.Client {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return NewClient(t, server.URL, "")
}

// Request sends one HTTP request. The body of the response is closed when the test ends.
func Request(t *testing.T, method, url, body string, header http.Header) *http.Response {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(r.Header, header)
	r.Host = header.Get("Host")
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(r)
	if err != nil {
		t.Fatalf("%s %s: %v", method, url, err)
	}
	t.Cleanup(func() { response.Body.Close() })
	return response
}

// Send is like Request, but returns the status and the body of the response.
func Send(t *testing.T, method, url, body string, header http.Header) (int, string) {
	t.Helper()
	response := Request(t, method, url, body, header)
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}
