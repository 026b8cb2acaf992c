//go:build system || long

package operations

import (
	"fmt"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

const (
	idleBrokers = 10
	idleTopics  = 50 // number of topics of each broker

	// maxIdleTraffic is the largest allowed traffic in bytes per second on all connections that followers open to the
	// leader. Most of it is the search for problems, for which each peer fetches the reports of the others every 15 s.
	maxIdleTraffic = 4000

	// entriesPerElection is how many log entries an election adds: the empty entry of the Raft library, a no-op
	// entry of the name server, and the event for the history.
	entriesPerElection = 3
)

// TestIdleClusterLogsNothing promises that brokers add no entries to the Raft log if they register again without
// changes. In the long form of the test, they register every 30 s, like real brokers.
//
// Known fault (apache/rocketmq#4245, apache/rocketmq#3792): many brokers with many topics overload a server. 300
// brokers with 10,000 topics run only in `scripts/bench`.
func TestIdleClusterLogsNothing(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	brokers := harness.Registrations("idle", idleBrokers, 2*time.Minute)
	for i := range brokers {
		for topic := range idleTopics {
			brokers[i].Topics = append(brokers[i].Topics, fmt.Sprintf("idle-%d-topic-%d", i, topic))
		}
	}
	fleet := harness.StartFleet(t, c, brokers, harness.ShortOrLong(2*time.Second, 30*time.Second), c.Clients()...)
	harness.Eventually(t, 2*time.Minute, "two registrations of each broker at each peer", func() error {
		// Wait until each broker has registered twice, because its first registration over a new connection can add an
		// entry to the Raft log.
		if n := fleet.Renewed(); n < 2*idleBrokers*len(c.Nodes) {
			return fmt.Errorf("%d registrations", n)
		}
		return nil
	})

	type state struct{ index, term float64 }
	read := func(n *harness.Node) state {
		return state{harness.Metric(t, n, harness.MetricLogIndex), harness.Metric(t, n, harness.MetricTerm)}
	}
	before, renewed := map[*harness.Node]state{}, fleet.Renewed()
	for _, n := range c.Nodes {
		before[n] = read(n)
	}
	harness.Sleep(t, harness.ShortOrLong(12*time.Second, 5*time.Minute))
	for _, n := range c.Nodes {
		after := read(n)
		entries, elections := after.index-before[n].index, after.term-before[n].term
		t.Logf("%s: %v log entries and %v elections during %d registrations", n.ID, entries, elections, fleet.Renewed()-renewed)
		if entries > entriesPerElection*elections {
			t.Errorf("%s: %v log entries were added, with %v elections", n.ID, entries, elections)
		}
	}
}

// TestIdleTraffic promises that the followers of an idle cluster send little data to the leader. Their answers to
// heartbeats do not count. Ten brokers register every 30 s, like real ones. It measures for a whole minute, because the
// peers repeat their handshakes at that interval.
func TestIdleTraffic(t *testing.T) {
	harness.Parallel(t)
	c, network := harness.StartNetworkCluster(t)
	harness.StartFleet(t, c, harness.Registrations("traffic", idleBrokers, 2*time.Minute), 30*time.Second, c.Clients()...)
	leader, _ := harness.Leader(t, c)
	traffic, err := network.CountPeerTraffic()
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	harness.Sleep(t, time.Minute)
	bytes, err := traffic()
	if err != nil {
		t.Fatal(err)
	}
	var fromLeader, fromFollowers float64 // bytes per second on connections that the leader or a follower has opened
	for i, n := range c.Nodes {
		rate := float64(bytes[i]) / time.Since(began).Seconds()
		if n == leader {
			fromLeader += rate
		} else {
			fromFollowers += rate
		}
	}
	t.Logf("connections of the leader to the followers: %.0f bytes per second; of the followers to the leader: %.0f", fromLeader, fromFollowers)
	if fromLeader == 0 || fromFollowers > maxIdleTraffic {
		t.Errorf("want some heartbeats, and at most %d bytes per second on connections of the followers", maxIdleTraffic)
	}
}
