package e2e

import (
	"fmt"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

// patience is generous because the first tier runs several packages at once.
const patience = time.Minute

// TestClusterLifecycle takes a cluster of three processes through a leader failure, membership changes and a full
// restart. The broker registers with one peer only, and every peer must return its route after each step.
func TestClusterLifecycle(t *testing.T) {
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	entry, other := followers[0], followers[1]

	brokers := harness.Registrations("e2e", 1, 10*time.Minute)
	fleet := harness.StartFleet(t, c, brokers, time.Second, entry.Client)
	awaitRoute(t, brokers[0], other, leader)
	harness.Put(t, other.Client, "before-kill", "kept")

	t.Log("kill the leader")
	leader.Kill()
	harness.Leader(t, c, leader)
	harness.Put(t, entry.Client, "after-kill", "kept")
	awaitRoute(t, brokers[0], entry, other)

	t.Log("replace it from the command line")
	newcomer := harness.StartNewcomer(t, "n4")
	changeMembers(t, other, "remove", leader.ID)
	changeMembers(t, other, "join", newcomer.ID, newcomer.Peer)
	c.Nodes = []*harness.Node{entry, other, newcomer}
	harness.AwaitVoters(t, newcomer, c.Nodes...)
	awaitRoute(t, brokers[0], newcomer)

	t.Log("restart all peers")
	c.Kill()
	fleet.Stop() // the broker does not register again, so its route can only come from disk
	harness.StartAll(t, c)
	awaitRoute(t, brokers[0], c.Nodes...)
	for _, n := range c.Nodes {
		harness.CheckKept(t, n, "before-kill", "after-kill")
	}
}

// changeMembers repeats a "namesrv cluster" command until it succeeds: on a busy machine, it can meet an election.
func changeMembers(t *testing.T, at *harness.Node, args ...string) {
	t.Helper()
	harness.Eventually(t, patience, "cluster "+args[0], func() error {
		if code, _, stderr := harness.Command(t, at, append([]string{"cluster"}, args...)...); code != 0 {
			return fmt.Errorf("exit code %d: %s", code, stderr)
		}
		return nil
	})
}

// awaitRoute waits until Apache's Go client gets the broker's queues from each of the peers.
func awaitRoute(t *testing.T, broker rocketmq.Registration, peers ...*harness.Node) {
	t.Helper()
	for _, n := range peers {
		harness.Eventually(t, patience, "the route at "+n.ID, func() error {
			queues, err := goclient.Queues(t.Context(), n.Client, broker.Topics[0])
			if err == nil && (len(queues) == 0 || queues[0].BrokerName != broker.Broker) {
				err = fmt.Errorf("got the queues %v, want those of %s", queues, broker.Broker)
			}
			return err
		})
	}
}
