//go:build system || long

package isolated

import (
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestOlderRegistrationIsNotHandedOver promises that a registration which a peer has accepted alone does not replace a newer
// one, which the majority has stored while that peer was paused.
func TestOlderRegistrationIsNotHandedOver(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	n, majority := c.Nodes[0], &harness.Cluster{Nodes: c.Nodes[1:]}
	brokers := harness.Registrations("paused", 3, longTimeout)
	resized, moving, witness := brokers[0], brokers[1], brokers[2]
	conn, movingConn := dialAsBroker(t, n), dialAsBroker(t, n)
	harness.MustCall(t, conn, resized.Frame())
	harness.MustCall(t, movingConn, moving.Frame())
	majority.Kill()
	awaitIsolated(t, n)
	resized.Queues, resized.Counter = 2, 2
	harness.MustCall(t, conn, resized.Frame())
	harness.MustCall(t, movingConn, withTopic(moving, "older").Frame())
	harness.MustCall(t, dialAsBroker(t, n), witness.Frame())

	harness.Signal(t, n, syscall.SIGSTOP)
	harness.StartAll(t, majority)
	other := majority.Nodes[0]
	resized.Queues, resized.Counter = 3, 3
	harness.MustCall(t, harness.Dial(t, other.Client), resized.Frame())
	harness.MustCall(t, harness.Dial(t, other.Client), moved(moving).Frame())
	newer := []expectation{routed(moving.Topics[0], moved(moving)).without(moving),
		{request: routed(resized.Topics[0], resized).request, has: `"readQueueNums":3`}}
	defer keepChecking(t, other, newer...)()
	harness.Signal(t, n, syscall.SIGCONT)

	await(t, other, 30*time.Second, "the registration without a newer one is handed over", routed(witness.Topics[0], witness))
	awaitConfirmed(t, n, witness.Topics[0])
	await(t, n, followLimit, "the newer registrations", newer...)
	if response := harness.Query(t, n.Client, rocketmq.RouteOf("older")); response.Code != rocketmq.TopicNotExist {
		t.Errorf("the topic of the replaced registration: %+v", response)
	}
	checkAgreement(t, c, 10*time.Second, resized.Topics[0], moving.Topics[0], witness.Topics[0])
}
