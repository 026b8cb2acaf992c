package server

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/cluster/disk"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/internal/util/hostport"
	"namesrv/internal/util/sysio"
	"namesrv/server/config"
)

func TestRunStopsWithoutError(t *testing.T) {
	if err := startPeer(t, newConfig(t, nil))(); err != nil {
		t.Error(err)
	}
}

// TestReadyOnlyWithTheClientPort promises that a peer is not ready before its client port is open, nor after the port is
// closed. Otherwise, a load balancer would send clients to a closed port.
func TestReadyOnlyWithTheClientPort(t *testing.T) {
	cfg := newConfig(t, nil)
	ready, stdout := io.Pipe()
	cfg.Stdout = stdout
	p, err := open(t.Context(), cfg, sysio.NewNames(t.Context(), nil))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if err := p.node.Formed(ctx); err != nil {
		t.Fatal(err)
	}
	if _, err := p.node.ReadIndex(ctx); err != nil {
		t.Fatal(err)
	}
	const closed = "the client port is closed\n"
	if _, got := callAPI(ctx, p, http.MethodGet, "/readyz"); got != closed {
		t.Errorf("before the port is open: %q, want %q", got, closed)
	}
	const unhealthy = "n1 (the queried peer) is not ready: the client port is closed"
	if _, got := callAPI(ctx, p, http.MethodGet, "/v1/health"); !strings.Contains(got, unhealthy) {
		t.Errorf("health before the port is open: %s", got)
	}
	done := make(chan error, 1)
	go func() { done <- p.run(ctx) }()
	if _, err := ready.Read(make([]byte, 4096)); err != nil { // one read returns the whole message that a server prints at its first start
		t.Fatal(err)
	}
	if status, got := callAPI(ctx, p, http.MethodGet, "/readyz"); status != http.StatusOK {
		t.Errorf("with an open port: %q", got)
	}
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
	if status, _ := callAPI(t.Context(), p, http.MethodGet, "/readyz"); status != http.StatusServiceUnavailable {
		t.Error("ready after the stop")
	}
}

// TestFailedStartClosesItsPorts promises that no port stays open if a peer fails to start after it
// has opened some ports.
func TestFailedStartClosesItsPorts(t *testing.T) {
	defer func(usual time.Duration) { lockTimeout = usual }(lockTimeout)
	lockTimeout = 0
	used := newConfig(t, nil)
	stop := startPeer(t, used)
	tests := []struct {
		name string
		fail func(cfg *config.Config)
		want error // expected error; nil allows any error
	}{
		{"a missing certificate", func(cfg *config.Config) { cfg.PeerCA, cfg.PeerCert, cfg.PeerKey = "none", "none", "none" }, nil},
		{"a data directory in use", func(cfg *config.Config) { cfg.DataDir = used.DataDir }, disk.ErrInUse},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			cfg := newConfig(t, nil)
			cfg.PeerListen.Port, cfg.AdminListen.Port = freePort(t), freePort(t)
			cfg.PeerAdvertise = cfg.PeerListen
			tc.fail(cfg)
			if err := Run(t.Context(), cfg); err == nil || tc.want != nil && !errors.Is(err, tc.want) || errors.Is(err, net.ErrClosed) {
				t.Errorf("Run: %v, want %v", err, tc.want)
			}
			for _, addr := range []hostport.Addr{cfg.PeerListen, cfg.AdminListen} {
				l, err := net.Listen("tcp", addr.String())
				if err != nil {
					t.Fatal(err)
				}
				l.Close()
			}
		})
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
}

func freePort(t *testing.T) int {
	t.Helper()
	port, err := rocketmq.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return port
}

func TestMissingTokenInDataDirectoryIsCreated(t *testing.T) {
	cfg := newConfig(t, nil)
	cfg.AdminTokenFile = filepath.Join(cfg.DataDir, "token")
	created, err := adminToken(cfg, createToken)
	if err != nil || len(created) < 20 {
		t.Fatalf("%q, %v", created, err)
	}
	if read, err := adminToken(cfg, createToken); err != nil || read != created {
		t.Errorf("the next start reads %q, %v, want %q", read, err, created)
	}
	cfg.AdminTokenFile = filepath.Join(t.TempDir(), "token")
	if _, err := adminToken(cfg, createToken); err == nil {
		t.Error("a missing token outside the data directory was accepted")
	}
}
