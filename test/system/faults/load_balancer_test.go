//go:build system || long

package faults

import (
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestLoadBalancerResetsAllConnections promises that no broker is removed if a load balancer resets all connections at
// the same time and the brokers reconnect immediately.
func TestLoadBalancerResetsAllConnections(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	var balancers []*harness.Relay
	var addrs []string
	for _, n := range c.Nodes {
		r := harness.StartRelay(t, n.Client)
		balancers, addrs = append(balancers, r), append(addrs, r.Addr)
	}
	brokers := harness.Registrations("resets", 12, 2*time.Minute)
	harness.StartFleet(t, c, brokers, 30*time.Second, addrs...)
	checkBrokers := harness.WatchBrokers(t, brokers, c.Clients()...)
	for range 3 {
		for _, r := range balancers {
			r.Reset()
		}
		harness.Sleep(t, harness.ShortOrLong(1500*time.Millisecond, 30*time.Second))
	}
	checkBrokers()
}
