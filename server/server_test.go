package server

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.uber.org/goleak"

	"namesrv/internal/settings"
	"namesrv/internal/util/hostport"
	"namesrv/server/config"
)

// TestMain checks that no goroutines are left after the tests. It ignores goroutines that wait for a response of the
// Raft library, because Raft leaves some requests unanswered when it stops.
func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*deferError).Error"))
}

// newConfig returns the configuration of a peer that forms a cluster alone and listens on free
// loopback ports.
func newConfig(t *testing.T, stock map[string]string) *config.Config {
	t.Helper()
	dir := t.TempDir()
	loaded, _ := settings.Load(settings.Source{Home: dir})
	loaded, err := loaded.With(stock)
	if err != nil {
		t.Fatal(err)
	}
	local := hostport.Addr{Host: "127.0.0.1"}
	return &config.Config{Settings: loaded, NodeID: "n1", DataDir: filepath.Join(dir, "data"), BootstrapExpect: config.Standalone,
		Listen: local, Advertise: local, PeerListen: local, PeerAdvertise: local, AdminListen: local, AdminAdvertise: local,
		Logger: hclog.NewNullLogger(), Stdout: io.Discard}
}

// logInto redirects the log of a server to the returned buffer.
func logInto(cfg *config.Config) *bytes.Buffer {
	var log bytes.Buffer
	cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &log})
	return &log
}

// onLogLine returns a logger that calls do for each line that contains a text.
func onLogLine(text string, do func()) hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{Output: io.Discard, Exclude: func(_ hclog.Level, line string, _ ...any) bool {
		if strings.Contains(line, text) {
			do()
		}
		return true
	}})
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// startPeer runs a peer and returns when the peer accepts clients. The returned function ends the peer and returns the
// error of Run.
func startPeer(t *testing.T, cfg *config.Config) (stop func() error) {
	t.Helper()
	ready, stdout := io.Pipe()
	cfg.Stdout = stdout
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	done := make(chan error, 1)
	go func() {
		err := Run(ctx, cfg)
		_ = stdout.CloseWithError(fmt.Errorf("Run returned early: %w", err))
		done <- err
	}()
	line := make([]byte, 200)
	n, err := ready.Read(line)
	if err != nil || !strings.HasPrefix(string(line[:n]), "The Name Server boot success") {
		t.Fatalf("%q, %v", line[:n], err)
	}
	go func() { _, _ = io.Copy(io.Discard, ready) }()
	return func() error { cancel(); return <-done }
}

// callAPI passes a request to the handler of a peer's HTTP port, and returns the status and the body of the response.
func callAPI(ctx context.Context, p *runningPeer, method, path string) (int, string) {
	response := httptest.NewRecorder()
	p.token.ServeHTTP(response, httptest.NewRequestWithContext(ctx, method, "http://localhost"+path, nil))
	return response.Code, response.Body.String()
}
