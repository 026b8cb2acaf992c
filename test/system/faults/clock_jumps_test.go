//go:build system || long

package faults

import (
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestWallClockJumps promises that no broker is removed and no request is delayed if the wall clock of the leader or of
// a follower jumps by an hour, forward or backward.
func TestWallClockJumps(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	brokers := harness.Registrations("clock", 12, brokerTimeout)
	fleet := harness.StartFleet(t, c, brokers, 2*time.Second, c.Clients()...)
	checkBrokers := harness.WatchBrokers(t, brokers, c.Clients()...)
	leader, followers := harness.Leader(t, c)
	for _, n := range []*harness.Node{leader, followers[0]} {
		for _, step := range []time.Duration{time.Hour, -2 * time.Hour} {
			harness.NeedFault(t, harness.StepClock(n.Process().Pid(), step))
			stepped := time.Now()
			harness.Put(t, followers[1].Client, "clock", step.String())
			if took := time.Since(stepped); took > 2*time.Second {
				t.Errorf("a write took %v after the clock of %s jumped by %v", took, n.ID, step)
			}
			renewed := fleet.Renewed()
			harness.Sleep(t, harness.ShortOrLong(2500*time.Millisecond, 30*time.Second))
			if fleet.Renewed() == renewed {
				t.Errorf("no registration succeeded after the clock of %s jumped by %v", n.ID, step)
			}
		}
	}
	harness.Sleep(t, harness.ShortOrLong(scanInterval+time.Second, 2*brokerTimeout))
	checkBrokers()
	if now, _ := harness.Leader(t, c); now != leader {
		t.Errorf("the leader changed from %s to %s", leader.ID, now.ID)
	}
}
