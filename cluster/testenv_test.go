package cluster

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/internal/testutil/seed"
	"namesrv/internal/util/sysio"
	"namesrv/test/simulator/network"
)

// hostIP is the address of the first host of a simulated network.
const hostIP = "192.0.2.1"

// testEnv is a test together with the network on which its nodes run.
type testEnv struct {
	*testing.T
	network  *network.Network // nil in a test over real TCP
	host     sysio.Network    // all nodes share this host
	freeAddr func() string    // returns a new address for a listener
}

// simulate runs a test in simulated time, on an in-memory network. Time stands still while a goroutine waits for a
// mutex, so use a testmachine.Gate to block a node. The test cannot have subtests.
func simulate(t *testing.T, test func(*testEnv)) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // lets the timers of closed nodes expire
		lan, port := network.New(seed.Rand(t).Uint64()), 10000
		freeAddr := func() string {
			port++
			return fmt.Sprint(":", port)
		}
		test(&testEnv{T: t, network: lan, host: lan.AddHost("host", 0).Start(), freeAddr: freeAddr})
	})
}

// simulated adapts simulate to t.Run.
func simulated(test func(*testEnv)) func(*testing.T) {
	return func(t *testing.T) { simulate(t, test) }
}

func listen(t *testEnv) net.Listener {
	t.Helper()
	return listenAt(t, t.freeAddr())
}

func listenAt(t *testEnv, addr string) net.Listener {
	t.Helper()
	l, err := t.host.Listen(net.ListenConfig{}, addr)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func dial(t *testEnv, addr string) (net.Conn, error) { return t.host.Dial(context.Background(), addr) }

func dialTLS(t *testEnv, addr string, cfg *tls.Config) (*tls.Conn, error) {
	plain, err := dial(t, addr)
	if err != nil {
		return nil, err
	}
	cfg.ServerName = hostIP
	c := tls.Client(plain, cfg)
	return c, c.Handshake()
}
