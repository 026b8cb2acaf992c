//go:build system || long

package clients

import (
	"fmt"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

// leaderKilled promises that a client that knows all peers can send every message while the leader is killed. This
// includes messages to topics for which the client has no route yet, and to a topic that is created after the kill.
func leaderKilled(t *testing.T, c *harness.Cluster, b *rocketmq.Broker) {
	const topic, created = "steady", "created-after-the-kill"
	harness.CreateTopic(t, b, topic)
	var unused []string
	for i := range 8 {
		unused = append(unused, fmt.Sprintf("unused-%d", i))
		harness.CreateTopic(t, b, unused[i])
	}
	m := goclient.Start(t, topic, c.Clients()...)
	sender := m.StartSender(t, topic)
	harness.Sleep(t, time.Second)

	leader, followers := harness.Leader(t, c)
	leader.Kill()
	for _, name := range unused {
		if err := m.Send(t.Context(), name, "first"); err != nil {
			t.Errorf("a message to %s after the leader was killed: %v", name, err)
		}
	}
	harness.Leader(t, c, leader)
	harness.CreateTopic(t, b, created)
	for _, n := range followers {
		harness.Eventually(t, time.Second, "route of a new topic at "+n.ID, func() error {
			return harness.Contains(harness.Query(t, n.Client, rocketmq.RouteOf(created)).Body, b.Addr)
		})
	}
	if err := m.Send(t.Context(), created, "first"); err != nil {
		t.Errorf("a message to a new topic: %v", err)
	}
	sender.Check(t, "while the leader was killed", m)

	harness.Start(t, leader)
	harness.AwaitReady(t, c.Nodes...)
	harness.SameResponses(t, c.Clients(), []string{topic, created})
}
