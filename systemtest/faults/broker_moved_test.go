package faults

import (
	"testing"
	"time"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

// TestTwoBrokersWithOneID promises that all peers show the same broker if two processes register at different peers
// with the same broker name and ID. They show the process whose registration was acknowledged last.
func TestTwoBrokersWithOneID(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	first := harness.Registrations("same-id", 1, 2*time.Minute)[0]
	second := first
	second.Addr = "239.9.203.2:10911"
	brokers := []rocketmq.Registration{first, second}
	conns := harness.DialAll(t, c)
	for turn := range 20 {
		owner, other := brokers[turn%2], brokers[(turn+1)%2]
		harness.MustCall(t, conns[turn%2], owner.Frame())
		for _, n := range c.Nodes {
			body := harness.Ask(t, n.Client, rocketmq.RouteOf(first.Topics[0])).Body
			if err := harness.Contains(body, owner.Addr); err != nil {
				t.Fatalf("turn %d: %s does not show the broker that was acknowledged last: %v", turn, n.ID, err)
			}
			if err := harness.Lacks(body, other.Addr); err != nil {
				t.Fatalf("turn %d: %s shows both brokers: %v", turn, n.ID, err)
			}
		}
	}
}

// TestBrokerAtANewAddress promises that a restarted broker with a new address replaces its old address in the routes
// immediately. When the registration with the old address expires later, the broker must stay registered.
func TestBrokerAtANewAddress(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	before := harness.Registrations("readdressed", 1, brokerTimeout)[0]
	after := before
	after.Addr, after.Counter = "239.9.201.77:10911", 2
	// The connection over which the broker registered its old address stays open, but the broker sends nothing more
	// over it.
	harness.MustCall(t, harness.Dial(t, c.Nodes[0].Client), before.Frame())
	conn := harness.Dial(t, c.Nodes[1].Client)
	harness.MustCall(t, conn, after.Frame())
	for _, n := range c.Nodes {
		harness.AwaitBrokers(t, n, time.Second, after)
	}
	checkBrokers := harness.WatchBrokers(t, []rocketmq.Registration{after}, c.Clients()...)
	tick := time.NewTicker(2 * time.Second)
	defer tick.Stop()
	for end := time.Now().Add(brokerTimeout + scanInterval + 2*time.Second); time.Now().Before(end); <-tick.C {
		harness.MustCall(t, conn, after.Frame())
	}
	checkBrokers()
	for _, n := range c.Nodes {
		body := harness.Ask(t, n.Client, rocketmq.RouteOf(after.Topics[0])).Body
		if err := harness.Contains(body, `"perm":6`); err != nil {
			t.Errorf("%s: the topic is not readable and writable: %v", n.ID, err)
		}
		if err := harness.Lacks(body, before.Addr); err != nil {
			t.Errorf("%s shows the old address: %v", n.ID, err)
		}
	}
}
