//go:build long

package clients

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestProducersLeaveAPeerWithASlowDisk promises that Java producers which know all peers leave a follower that needs
// 2 s for each sync, and that no message fails meanwhile.
//
// In the short form, the producers refresh their routes every 2 s instead of every 30 s.
func TestProducersLeaveAPeerWithASlowDisk(t *testing.T) {
	harness.ParallelJVMs(t)
	versions := []rocketmq.Version{rocketmq.V497, rocketmq.Default}
	harness.NeedJava(t, versions...)
	const topic = "known"
	c := harness.StartCluster(t)
	slow, leader := c.Nodes[0], c.Nodes[1]
	harness.StartBroker(t, rocketmq.BrokerConfig{Name: "steady", NameServers: c.Clients(), Topics: []string{topic}})
	senders := startSenders(t, c, topic, versions)
	harness.MakeLeader(t, c, leader)
	awaitProducers(t, leader, topic, len(senders), slow.ID)

	harness.StartWriters(t, 1, leader.Client) // a slow disk delays a peer only while the log grows
	harness.InjectSync(t, slow, "delay_enter=2000000")
	began := time.Now()
	awaitProducers(t, leader, topic, len(senders), leader.ID, c.Nodes[2].ID)
	t.Logf("the producers use other peers after %v", harness.Since(began))
	for v, s := range senders {
		if failed := s.Failed(); failed > 0 {
			t.Errorf("producer %s: %d messages failed", v, failed)
		}
	}
}

// awaitProducers waits until the given number of clients that ask for a topic are connected to the peers with the IDs.
func awaitProducers(t *testing.T, at *harness.Node, topic string, count int, ids ...string) {
	t.Helper()
	admin, err := at.AdminClient()
	if err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, 70*time.Second, fmt.Sprint("the producers use ", ids), func() error {
		list, err := admin.Clients(harness.Context(t, 10*time.Second), topic)
		if err != nil {
			return err
		}
		there := slices.DeleteFunc(slices.Clone(list.Clients), func(c api.RouteClient) bool {
			return !c.Connected || !slices.Contains(ids, c.Peer)
		})
		if len(there) != count {
			return fmt.Errorf("clients: %+v", list.Clients)
		}
		return nil
	})
}
