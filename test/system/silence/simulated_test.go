//go:build system || long

package silence

import (
	"syscall"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

const (
	queryAfter = 2 * time.Second        // value of the setting in these tests
	period     = 500 * time.Millisecond // time between two registrations
	// A broker is asked when it is 3 s overdue, and has 5 s to answer.
	verdictAfter = period + 3*time.Second + 5*time.Second
	// This much later, a removal has reached all peers, even on a busy machine.
	goneAfter = verdictAfter + 6*time.Second
)

// startSimulated starts a cluster with three simulated brokers, and returns when the peers know their rhythm.
func startSimulated(t *testing.T) (*harness.Cluster, []*simulated) {
	t.Helper()
	c := harness.StartCluster(t)
	setQueryAfter(t, c, queryAfter)
	brokers := simulate(t, c, period, harness.Registrations("simulated", 3, 0)...)
	for _, b := range brokers {
		b.port.AwaitProbes(t, len(c.Nodes)) // by then, it has registered for longer than queryAfter
	}
	return c, brokers
}

// TestBrokerAndLeaderHang promises that a hung broker also leaves the routes early if the leader hangs at the same moment.
func TestBrokerAndLeaderHang(t *testing.T) {
	harness.Parallel(t)
	c, brokers := startSimulated(t)
	leader, followers := harness.Leader(t, c)
	checkOthers := watch(t, &harness.Cluster{Nodes: followers}, brokers[1].Registration, brokers[2].Registration)

	harness.Signal(t, leader, syscall.SIGSTOP)
	brokers[0].port.SetHung(true)
	brokers[0].setMuted(true, c.Nodes...)
	checkGone(t, brokers[0].Registration, time.Now(), goneAfter, followers...)
	checkOthers()
}
