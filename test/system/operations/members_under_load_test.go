//go:build system || long

package operations

import (
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestMembersUnderLoad promises that a cluster can grow from three peers to five and shrink to three again while
// clients use it. The test removes two leaders. No acknowledged write is lost, no read is stale, and all members answer
// all reads.
func TestMembersUnderLoad(t *testing.T) {
	secret := harness.SecretFlags(t) // with a secret, the peers use TLS for all messages between them
	c := harness.StartCluster(t, secret...)
	n4, n5 := harness.StartNewcomer(t, "n4", secret...), harness.StartNewcomer(t, "n5", secret...)
	m := &loadedCluster{
		Nodes:   slices.Clone(c.Nodes),
		brokers: harness.Registrations("members", 12, 2*time.Minute),
		checks:  map[*harness.Node]func() harness.Seen{},
	}
	harness.StartFleet(t, c, m.brokers, time.Second, c.Clients()...)
	m.writers = harness.StartWriters(t, 4, c.Clients()...)
	for _, n := range c.Nodes {
		m.watch(t, n)
	}
	m.join(t, n4)
	m.join(t, n5)
	leader, followers := harness.Leader(t, &m.Cluster)
	m.remove(t, leader, followers[0])
	leader, _ = harness.Leader(t, &m.Cluster)
	m.remove(t, leader, leader)
	for _, n := range m.Nodes {
		m.checkResponses(t, n)
	}
	m.writers.Check(t, m.Nodes...)
}

// loadedCluster is a cluster whose members change while clients write and read.
type loadedCluster struct {
	harness.Cluster
	brokers []rocketmq.Registration
	writers *harness.Writers
	checks  map[*harness.Node]func() harness.Seen // functions that stop the queries to a member and count its responses
}

func (m *loadedCluster) watch(t *testing.T, n *harness.Node) {
	m.checks[n] = harness.WatchBrokers(t, m.brokers, n.Client)
}

// checkResponses stops the queries to a server, and fails the test if the server refused a query or did not answer it.
func (m *loadedCluster) checkResponses(t *testing.T, n *harness.Node) {
	t.Helper()
	if seen := m.checks[n](); seen.Refused > 0 || seen.Unresponsive > 0 {
		t.Errorf("%s refused %d reads and did not answer %d", n.ID, seen.Refused, seen.Unresponsive)
	}
}

func (m *loadedCluster) join(t *testing.T, n *harness.Node) {
	t.Helper()
	_, followers := harness.Leader(t, &m.Cluster)
	m.changeMembers(t, followers[0], "cluster", "join", n.ID, n.Peer)
	if err := n.AwaitStart(t.Context()); err != nil {
		t.Fatal(err)
	}
	m.Nodes = append(m.Nodes, n)
	m.writers.SetServers(m.Clients()...)
	m.watch(t, n)
	harness.AwaitVoters(t, n, m.Nodes...)
}

func (m *loadedCluster) remove(t *testing.T, n, at *harness.Node) {
	t.Helper()
	m.checkResponses(t, n)
	m.writers.SetServers(m.Clients(n)...)
	m.changeMembers(t, at, "cluster", "remove", n.ID, "--yes")
	harness.AwaitRemoved(t, n)
	m.Nodes = slices.DeleteFunc(m.Nodes, func(o *harness.Node) bool { return o == n })
	harness.AwaitVoters(t, m.Nodes[0], m.Nodes...)
}

// changeMembers runs a "cluster" command that adds or removes a member, and logs how long clients could not write.
func (m *loadedCluster) changeMembers(t *testing.T, at *harness.Node, args ...string) {
	t.Helper()
	began := time.Now()
	harness.CheckWords(t, harness.MustCommand(t, at, args...), "A quorum requires ")
	took := time.Since(began)
	m.writers.AwaitAck(t, time.Now())
	t.Logf("%v at %s took %v; longest gap between acknowledged writes %v", args, at.ID, took.Round(time.Millisecond), m.writers.LongestGap(began, took))
}
