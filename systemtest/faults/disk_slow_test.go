package faults

import (
	"fmt"
	"testing"
	"time"

	"namesrv/internal/membership"
	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

// TestSlowDisk promises that a leader with a slow disk keeps working, and that no broker is removed.
func TestSlowDisk(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	brokers := harness.Registrations("slow", 6, brokerTimeout)
	harness.StartFleet(t, c, brokers, 2*time.Second, c.Clients()...)
	checkBrokers := harness.WatchBrokers(t, brokers, c.Clients()...)
	harness.InjectSync(t, leader, "delay_enter=200000")
	for i := range 10 {
		harness.Put(t, followers[0].Client, fmt.Sprintf("slow-%d", i), "1")
	}
	checkBrokers()
	select {
	case <-leader.Process().Done():
		t.Error("the leader exited")
	default:
	}
}

// TestSlowDiskOfFollower promises that a follower which needs 2 s for each sync answers routes in time, and sends its
// clients on. TestProducersLeaveAPeerWithASlowDisk in the package clients shows where Java clients go.
func TestSlowDiskOfFollower(t *testing.T) {
	harness.Parallel(t)
	s := startWithDisks(t, 3)
	leader, followers := harness.Leader(t, s.Cluster)
	slow := followers[0]
	client := harness.Dial(t, slow.Client)
	harness.MustCall(t, client, rocketmq.RouteOf(s.brokers[0].Topics[0]))
	checkRoutes, checkKept := harness.PollEach(t, s.brokers[0], s.Nodes...), keepWriting(t, leader)
	repair, began := harness.InjectSync(t, slow, "delay_enter=2000000"), time.Now()
	awaitCause(t, membership.CauseBehind, slow)
	awaitAlone(t, slow)
	select {
	case <-client.Done():
		t.Logf("the client was sent on after %v", harness.Since(began))
	case <-harness.Context(t, 40*time.Second).Done():
		t.Error("the connection of the client is open")
	}
	harness.Sleep(t, harness.ShortOrLong(time.Second, time.Minute))
	repair()
	awaitWrites(t, time.Now(), backWithin, slow)
	awaitBack(t, slow)
	checkRoutes()
	checkKept(s.Nodes...)
}
