//go:build system || long

package faults

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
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
	awaitCause(t, api.CauseBehind, slow)
	awaitIsolated(t, slow)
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

// electWithin is how long a cluster with 200 ms for each sync may be without a leader.
const electWithin = 15 * time.Second

// awaitLeader waits until one of the servers leads, at most until electWithin has passed since a moment.
func awaitLeader(t *testing.T, since time.Time, nodes ...*harness.Node) (leader *harness.Node, followers []*harness.Node) {
	t.Helper()
	harness.Eventually(t, time.Until(since.Add(electWithin)), "a leader", func() error {
		for i, n := range nodes {
			if leads, _ := n.Metric(t.Context(), "namesrv_raft_is_leader"); leads == 1 {
				leader, followers = n, slices.Delete(slices.Clone(nodes), i, i+1)
				return nil
			}
		}
		return errors.New("nobody leads")
	})
	t.Logf("%s leads after %v, in term %v", leader.ID, harness.Since(since), harness.Metric(t, leader, "namesrv_raft_term"))
	return leader, followers
}

// awaitSlowDisks waits until doctor at a server names exactly the disks of the given servers as slow.
func awaitSlowDisks(t *testing.T, at *harness.Node, slow ...*harness.Node) {
	t.Helper()
	harness.Eventually(t, 40*time.Second, "doctor at "+at.ID+" names the slow disks", func() error {
		_, out, _ := harness.Command(t, at, "doctor")
		if got := strings.Count(out, "is slow: a write takes"); got != len(slow) {
			return fmt.Errorf("%d slow disks in: %s", got, out)
		}
		var err error
		for _, n := range slow {
			err = errors.Join(err, harness.Contains([]byte(out), "The disk of peer "+n.ID+" is slow"), harness.Contains([]byte(out), n.DataDir()))
		}
		return err
	})
}

// TestSlowDisksElect promises a leader soon after a start and after a kill, if all servers need 200 ms for each sync.
func TestSlowDisksElect(t *testing.T) {
	harness.Parallel(t)
	c := harness.PrepareCluster(t)
	for _, n := range c.Nodes {
		harness.SlowSyncFromStart(t, n, 200*time.Millisecond)
	}
	for range harness.ShortOrLong(1, 4) { // the first start forms the cluster, and the others are restarts
		began := time.Now()
		for _, n := range c.Nodes {
			harness.Launch(t, n)
		}
		leader, followers := awaitLeader(t, began, c.Nodes...)
		awaitWrites(t, time.Now(), electWithin, followers...)
		leader.Kill()
		awaitLeader(t, time.Now(), followers...)
		awaitWrites(t, time.Now(), electWithin, followers[0])
		c.Kill()
	}
}

// TestElectionNeedsASlowVoter promises a leader if one of the two remaining voters has a slow disk.
func TestElectionNeedsASlowVoter(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	harness.InjectSync(t, followers[0], "delay_enter=200000")
	leader.Kill()
	awaitLeader(t, time.Now(), followers...)
	awaitWrites(t, time.Now(), electWithin, followers...)
}

// TestSlowLeaderHandsOver promises that writes succeed again if only the leader needs 2 s for each sync. The long form
// also checks what doctor says, and that the slow server does not get the leadership back.
func TestSlowLeaderHandsOver(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	slow, followers := harness.Leader(t, c)
	repair, began := harness.InjectSync(t, slow, "delay_enter=2000000"), time.Now()
	checkKept := keepWriting(t, c.Nodes...)
	awaitWrites(t, began, 30*time.Second, followers...)
	leader, _ := awaitLeader(t, time.Now(), followers...)
	checkKept(followers...)
	if !harness.Long() {
		return
	}
	for _, n := range c.Nodes {
		awaitSlowDisks(t, n, slow)
	}
	for range 4 {
		harness.MustCommand(t, leader, "cluster", "transfer")
		leader, _ = awaitLeader(t, time.Now(), followers...)
	}
	repair()
	awaitSlowDisks(t, leader)
	awaitWrites(t, time.Now(), backWithin, slow)
}

// TestEquallySlowDisksKeepTheLeader promises that the leadership stays where it is if no other disk is faster.
func TestEquallySlowDisksKeepTheLeader(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	term := harness.Metric(t, leader, "namesrv_raft_term")
	for _, n := range append(followers, leader) {
		harness.InjectSync(t, n, "delay_enter=350000")
	}
	checkKept := keepWriting(t, leader)
	harness.Sleep(t, harness.ShortOrLong(5*time.Second, 30*time.Second))
	checkKept(leader)
	for _, n := range c.Nodes {
		if harness.Long() {
			awaitSlowDisks(t, n, c.Nodes...)
		}
		if now := harness.Metric(t, n, "namesrv_raft_term"); now != term {
			t.Errorf("%s is in term %v, want %v", n.ID, now, term)
		}
	}
}
