//go:build system || long

package faults

import (
	"net"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestConnectionReset promises that a broker stays registered if one of its connections ends with a TCP reset.
func TestConnectionReset(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	brokers := harness.Registrations("reset", 1, 2*time.Minute)
	harness.StartFleet(t, c, brokers, time.Second, c.Nodes[1].Client, c.Nodes[2].Client)
	checkBrokers := harness.WatchBrokers(t, brokers, c.Clients()...)
	for range 10 {
		nc := harness.DialTCP(t, c.Nodes[0].Client)
		if _, err := harness.Exchange(nc, brokers[0].Frame()); err != nil {
			t.Error(err)
		}
		_ = nc.(*net.TCPConn).SetLinger(0) // makes Close send a TCP reset
		nc.Close()
	}
	harness.Sleep(t, scanInterval+time.Second)
	checkBrokers()
}
