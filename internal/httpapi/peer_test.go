package httpapi_test

import (
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/client"
	"namesrv/internal/httpapi"
	"namesrv/internal/settings"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/internal/util/hostport"
	"namesrv/internal/util/sysio"
	"namesrv/internal/util/wait"
	"namesrv/server"
	"namesrv/server/config"
)

// realPeer is a running peer with its own data directory.
type realPeer struct {
	*client.Client // has the peer's token

	url     string
	log     *httpapi.Log
	network *testNetwork
}

// testNetwork is the network of the operating system, with an HTTP port that the test has opened in advance.
type testNetwork struct {
	sysio.Network
	admin  net.Listener
	newest atomic.Value // address of the port that was opened last, which is the client port of a ready peer

	failsLookups atomic.Bool
}

func (n *testNetwork) LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error) {
	if n.failsLookups.Load() {
		return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	return n.Network.LookupNetIP(ctx, network, host)
}

func (n *testNetwork) Listen(options net.ListenConfig, addr string) (net.Listener, error) {
	if addr == n.admin.Addr().String() {
		return n.admin, nil
	}
	l, err := n.Network.Listen(options, addr)
	if err == nil {
		n.newest.Store(l.Addr().String())
	}
	return l, err
}

func listen(t *testing.T) (net.Listener, hostport.Addr) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l, hostport.Addr{Host: "127.0.0.1", Port: l.Addr().(*net.TCPAddr).Port}
}

// startPeer runs a standalone peer until the test ends, and waits until it is ready.
func startPeer(t *testing.T, token string) *realPeer {
	t.Helper()
	p := runPeer(t, token, config.Standalone)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		reasons, err := p.NotReady(ctx)
		if err == nil && len(reasons) == 0 {
			return p
		}
		if !wait.Sleep(ctx, 10*time.Millisecond) {
			t.Fatalf("the peer is not ready: %q, %v\n%s", reasons, err, p.log)
		}
	}
}

// startWaitingPeer runs a peer that waits to be added to a cluster, and therefore has no leader.
func startWaitingPeer(t *testing.T, token string) *realPeer { return runPeer(t, token, 0) }

func runPeer(t *testing.T, token string, bootstrapExpect int) *realPeer {
	t.Helper()
	dir, log := t.TempDir(), new(httpapi.Log)
	admin, adminAddr := listen(t)
	network := &testNetwork{Network: sysio.OrKernel(nil), admin: admin}
	local := hostport.Addr{Host: "127.0.0.1"}
	loaded, _ := settings.Load(settings.Source{Home: dir})
	cfg := &config.Config{
		Settings: loaded, NodeID: "n1", DataDir: filepath.Join(dir, "data"), BootstrapExpect: bootstrapExpect,
		Listen: local, Advertise: local, PeerListen: local, PeerAdvertise: local,
		AdminListen: adminAddr, AdminAdvertise: adminAddr, Network: network,
		Logger: hclog.New(&hclog.LoggerOptions{Output: log}), Stdout: io.Discard,
	}
	if token != "" {
		cfg.AdminTokenFile = filepath.Join(dir, "token")
		if err := os.WriteFile(cfg.AdminTokenFile, []byte(token), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		if err := server.Run(t.Context(), cfg); err != nil {
			t.Errorf("the peer has failed: %v", err)
		}
		_ = admin.Close() // a request must not wait for a peer that could not start
	})
	url := "http://" + adminAddr.String()
	return &realPeer{Client: httpapi.NewClient(t, url, token), url: url, log: log, network: network}
}

// register registers a broker of the cluster C with the topic T. It stays connected until the test ends.
func (p *realPeer) register(t *testing.T, broker string, id int, address string) {
	t.Helper()
	conn, err := rocketmq.Dial(t.Context(), p.network.newest.Load().(string))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	r := rocketmq.Registration{Cluster: "C", Broker: broker, ID: id, Addr: address,
		Topics: []string{"T", rocketmq.BuiltInTopic}}
	if err := rocketmq.ErrorOf(conn.Call(t.Context(), r.Frame())); err != nil {
		t.Fatal(err)
	}
}

// auditOf returns the lines that the HTTP API has added to the audit log during a call.
func (p *realPeer) auditOf(call func()) (lines []string) {
	before := len(p.log.String())
	call()
	for line := range strings.Lines(p.log.String()[before:]) {
		if strings.Contains(line, " admin.audit: ") {
			lines = append(lines, line)
		}
	}
	return lines
}

// wantNoKV fails the test if the peer has stored a KV entry.
func (p *realPeer) wantNoKV(t *testing.T) {
	t.Helper()
	if all, err := p.AllKV(t.Context()); err != nil || len(all) > 0 {
		t.Errorf("stored %v, %v", all, err)
	}
}
