//go:build system || long

package faults

import (
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	brokerTimeout = 10 * time.Second // registration timeout of the simulated brokers (heartbeatTimeoutMillis)
	// The leader looks for expired registrations every five seconds. This is the default of
	// scanNotActiveBrokerInterval.
	scanInterval = 5 * time.Second
)

// registerAt registers a broker over one connection to each of the given peers, in this order. It then waits until all
// peers of the cluster list the broker.
func registerAt(t *testing.T, c *harness.Cluster, b rocketmq.Registration, peers ...*harness.Node) (conns []*rocketmq.Conn) {
	t.Helper()
	for _, n := range peers {
		conn := harness.Dial(t, n.Client)
		harness.MustCall(t, conn, b.Frame())
		conns = append(conns, conn)
	}
	for _, n := range c.Nodes {
		harness.AwaitBrokers(t, n, 5*time.Second, b)
	}
	return conns
}

func closeAll(conns []*rocketmq.Conn) {
	for _, conn := range conns {
		conn.Close()
	}
}

// busySlack is added to the time limit for removing a broker unless NAMESRV_LONG=1 is set. Without this variable, other
// tests run at the same time and delay the removal.
const busySlack = 3 * time.Second

// checkRemoved waits until no peer lists the broker any more. It fails the test if that takes longer than the limit,
// counted from the time at which the broker died.
func checkRemoved(t *testing.T, b rocketmq.Registration, ended time.Time, limit time.Duration, peers ...*harness.Node) {
	t.Helper()
	for i, removed := range harness.AwaitBrokerGone(t, &harness.Cluster{Nodes: peers}, b, time.Minute) {
		took := removed.Sub(ended).Round(time.Millisecond)
		t.Logf("%s removed %s after %v", peers[i].ID, b.Broker, took)
		if took > harness.ShortOrLong(limit+busySlack, limit) {
			t.Errorf("%s removed %s only after %v, want at most %v", peers[i].ID, b.Broker, took, limit)
		}
	}
}
