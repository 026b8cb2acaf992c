//go:build system || long

package hostile

import (
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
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
