package server

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/internal/util/hostport"
	"namesrv/internal/util/sysio"
	"namesrv/internal/util/wait"
	"namesrv/server/config"
)

// runAtFreeAddress runs a peer until stop is called or the test ends. A zero addr is set to a free peer address.
func runAtFreeAddress(t *testing.T, id string, expect int, addr *hostport.Addr) (p *runningPeer, stop func()) {
	t.Helper()
	if addr.Port == 0 {
		free, err := rocketmq.FreeAddr()
		if err != nil {
			t.Fatal(err)
		}
		tcp, err := net.ResolveTCPAddr("tcp", free)
		if err != nil {
			t.Fatal(err)
		}
		*addr = hostport.Addr{Host: tcp.IP.String(), Port: tcp.Port}
	}
	cfg := newConfig(t, nil)
	cfg.NodeID, cfg.BootstrapExpect, cfg.PeerListen, cfg.PeerAdvertise = id, expect, *addr, *addr
	p, err := open(t.Context(), cfg, sysio.NewNames(t.Context(), nil))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = p.run(ctx) })
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return p, stop
}

// TestRemoveWaitsOnlyForTheMember checks that whatever has taken a dead member's address is not mistaken for it.
func TestRemoveWaitsOnlyForTheMember(t *testing.T) {
	for name, occupy := range map[string]func(*testing.T, *hostport.Addr){
		"nothing":                    func(*testing.T, *hostport.Addr) {},
		"peer with the same node ID": func(t *testing.T, addr *hostport.Addr) { runAtFreeAddress(t, "n2", 0, addr) },
		"silent service": func(t *testing.T, addr *hostport.Addr) {
			l, err := net.Listen("tcp", addr.String())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { l.Close() })
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			var addr hostport.Addr
			leader, _ := runAtFreeAddress(t, "n1", config.Standalone, new(hostport.Addr))
			_, stop := runAtFreeAddress(t, "n2", 0, &addr)
			req := api.JoinRequest{ID: "n2", Address: addr.String(), Replica: true}
			joined, err := leader.node.Join(ctx, req)
			for ; err != nil; joined, err = leader.node.Join(ctx, req) { // until n1 leads
				if !wait.Sleep(ctx, 20*time.Millisecond) {
					t.Fatal(err)
				}
			}
			isRunning := func() bool { return leader.node.RunsAt(ctx, joined.Member, addr.String()) }
			if !wait.Until(ctx, 20*time.Millisecond, isRunning) {
				t.Fatal("the running member is not recognized")
			}
			stop()
			occupy(t, &addr)
			status, body := callAPI(ctx, leader, http.MethodDelete, "/v1/members/n2")
			if status != http.StatusOK || strings.Contains(body, "still running") {
				t.Errorf("%d %s", status, body)
			}
		})
	}
}
