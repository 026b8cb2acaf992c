package hostile

import (
	"context"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

// shortTimeout is the shortest timeout that a broker can have.
const shortTimeout = 3 * time.Second

// TestStalledFollowerKeepsItsBrokers promises that a broker stays if its only peer is too busy to answer the leader. A pause
// stands for the worst overload. A silent broker that is connected to all peers must still be removed.
func TestStalledFollowerKeepsItsBrokers(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	brokers := harness.Registrations("stalled", 2, shortTimeout)
	live, silent := brokers[0], brokers[1]
	harness.StartFleet(t, c, brokers[:1], time.Second, followers[0].Client)
	harness.MustCall(t, harness.Dial(t, followers[0].Client), live.Frame()) // a repeated registration starts the leader's deadline at once
	harness.Signal(t, followers[0], syscall.SIGSTOP)
	defer harness.Signal(t, followers[0], syscall.SIGCONT)
	awaitExpiry(t, silent, leader, followers[1])
	if err := leader.Lists(t.Context(), live); err != nil {
		t.Error(err)
	}
}

// expiryLimit includes the extra minute that brokers get if the leader changes during a test.
const expiryLimit = 100 * time.Second

// awaitExpiry registers a broker at some peers, and waits until it is removed for its silence. By then, the leader has also
// decided about all brokers that fell silent earlier.
func awaitExpiry(t *testing.T, b rocketmq.Registration, at ...*harness.Node) {
	t.Helper()
	for _, n := range at {
		harness.MustCall(t, harness.Dial(t, n.Client), b.Frame())
	}
	harness.AwaitBrokerGone(t, &harness.Cluster{Nodes: at}, b, expiryLimit)
}

// floodFrom opens hundreds of connections to a peer, twice a second, until stop is called or the test ends.
func floodFrom(t *testing.T, from net.IP, n *harness.Node) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	dial := func(ctx context.Context) (net.Conn, error) {
		return (&net.Dialer{LocalAddr: &net.TCPAddr{IP: from}}).DialContext(ctx, "tcp", n.Client)
	}
	var flooding sync.WaitGroup
	flooding.Go(func() {
		for ctx.Err() == nil {
			wave, end := context.WithTimeout(ctx, 500*time.Millisecond)
			holdConnections(wave, 256, dial, nil)
			end()
		}
	})
	t.Cleanup(flooding.Wait)
	return cancel
}
