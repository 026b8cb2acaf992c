package faults

import (
	"testing"
	"time"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

const (
	brokerTimeout = 10 * time.Second // registration timeout of the simulated brokers (heartbeatTimeoutMillis)
	// The leader looks for expired registrations every five seconds. This is the default of
	// scanNotActiveBrokerInterval.
	scanInterval = 5 * time.Second
)

// TestBrokerOfOneFollowerFallsSilent promises that a broker that is connected to a single follower stays registered
// while it renews its registration. After the last renewal, all peers remove the broker when its timeout has passed,
// neither earlier nor much later. A new leader adds no time, because the follower knows when it last heard the broker.
func TestBrokerOfOneFollowerFallsSilent(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	_, followers := harness.Leader(t, c)
	broker := harness.Registrations("one", 1, brokerTimeout)[0]
	conn := harness.Dial(t, followers[0].Client)
	harness.MustCall(t, conn, broker.Frame())
	for _, n := range c.Nodes {
		harness.AwaitBrokers(t, n, 5*time.Second, broker)
	}
	checkBrokers := harness.WatchBrokers(t, []rocketmq.Registration{broker}, c.Clients()...)
	sent, answered := renew(t, conn, broker)
	checkBrokers()
	harness.MakeLeader(t, c, followers[1])

	removed := harness.AwaitBrokerGone(t, c, broker, 2*time.Minute)
	latest := brokerTimeout + scanInterval + 2*time.Second
	for i, at := range removed {
		t.Logf("%s removed the broker %v after its last registration", c.Nodes[i].ID, at.Sub(sent).Round(time.Millisecond))
		if at.Before(sent.Add(brokerTimeout)) {
			t.Errorf("%s removed the broker after %v, before its timeout", c.Nodes[i].ID, at.Sub(sent))
		}
		if at.Sub(answered) > latest {
			t.Errorf("%s removed the broker only after %v, want at most %v", c.Nodes[i].ID, at.Sub(answered), latest)
		}
	}
}

// renew renews the registration of a broker for longer than the broker's timeout. The results are the times at which the
// last registration was sent and answered.
func renew(t *testing.T, conn *rocketmq.Conn, broker rocketmq.Registration) (sent, answered time.Time) {
	t.Helper()
	tick := time.NewTicker(3 * time.Second)
	defer tick.Stop()
	end := time.Now().Add(harness.ShortOrLong(brokerTimeout+scanInterval+5*time.Second, 10*time.Minute))
	for {
		sent = time.Now()
		harness.MustCall(t, conn, broker.Frame())
		if answered = time.Now(); answered.After(end) {
			return sent, answered
		}
		<-tick.C
	}
}
