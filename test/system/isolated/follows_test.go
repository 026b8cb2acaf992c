//go:build system || long

package isolated

import (
	"context"
	"crypto/rand"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

func fillDisk(t *testing.T) (*harness.Cluster, func()) {
	n := harness.PrepareNode(t, "n1")
	disk := harness.MountDisk(t, n, 128)
	return &harness.Cluster{Nodes: []*harness.Node{n}}, func() {
		if _, err := disk.Fill(); err != nil {
			t.Fatal(err)
		}
		harness.Eventually(t, 30*time.Second, "the log needs more space", func() error {
			_, _ = harness.Try(t, n.Client, rocketmq.PutKV(harness.Namespace, rand.Text(), strings.Repeat("x", 30_000)))
			return isIsolated(t, n)
		})
	}
}

const (
	queryAfter = "askSilentBrokerAfterMillis=2000"
	// A silent broker is asked when it is 3 s overdue, and has 5 s to answer. The rest is for a busy machine, as in the tests
	// with a leader.
	silentLimit = period + 3*time.Second + 5*time.Second + 6*time.Second
)

// TestFollowsBrokersWithAFullDisk promises that a single server with a full disk drops a dead broker, and routes to a moved broker,
// a new broker and a new topic, each within 5 s. A silent broker leaves as fast as with a leader. The other brokers stay all the time.
func TestFollowsBrokersWithAFullDisk(t *testing.T) {
	harness.Parallel(t)
	c, fault := fillDisk(t)
	harness.StartAll(t, c)
	n := c.Nodes[0]
	harness.MustCommand(t, n, "config", "set", queryAfter)
	brokers := harness.Registrations("follows", 6, 0)
	steady, dying, moving, growing, silent, newcomer := brokers[0], brokers[1], brokers[2], brokers[3], brokers[4], brokers[5]
	running := startAll(t, c, steady, dying, moving)
	growingConn := harness.Dial(t, n.Client)
	harness.MustCall(t, growingConn, growing.Frame())
	port := harness.StartBrokerPort(t, silent.Broker)
	silent.Addr = port.Addr
	fallSilent := registerUntilSilent(t, n, silent)
	port.AwaitProbes(t, 1) // by then, the peer knows the registration interval

	fault()
	awaitIsolated(t, n)
	defer keepChecking(t, n, routed(steady.Topics[0], steady), routed(growing.Topics[0], growing))()
	kill(t, running[dying.Addr])
	await(t, n, followLimit, "a dead broker is gone", gone(dying))
	kill(t, running[moving.Addr])
	start(t, moved(moving), c.Nodes...)
	await(t, n, followLimit, "a moved broker is routed", routed(moving.Topics[0], moved(moving)).without(moving))
	start(t, newcomer, c.Nodes...)
	await(t, n, followLimit, "a new broker is routed", routed(newcomer.Topics[0], newcomer))
	harness.MustCall(t, growingConn, withTopic(growing, "created").Frame())
	await(t, n, followLimit, "a new topic is routed", routed("created", growing))
	await(t, n, followLimit, "a broker that registers is routed", routed(silent.Topics[0], silent))
	port.SetHung(true)
	fallSilent()
	await(t, n, silentLimit, "a silent broker is gone", gone(silent))

	if response := harness.Query(t, n.Client, rocketmq.RouteOf("created")); !harness.IsFromIsolatedPeer(response) {
		t.Errorf("the remark of a route from the copy is %q", response.Remark)
	}
}

// registerUntilSilent registers a broker once per period. The returned function ends that, and leaves the connection open.
func registerUntilSilent(t *testing.T, n *harness.Node, b rocketmq.Registration) (fallSilent func()) {
	conn := harness.Dial(t, n.Client)
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for ctx.Err() == nil {
			turn, end := context.WithTimeout(ctx, period)
			_, _ = conn.Call(turn, b.Frame()) // the test checks the routes instead
			<-turn.Done()
			end()
		}
	})
	fallSilent = func() { cancel(); wg.Wait() }
	t.Cleanup(fallSilent)
	return fallSilent
}
