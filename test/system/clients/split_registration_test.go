//go:build long

package clients

import (
	"fmt"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// splitTopics is the number of topics of the tested broker. With enableSplitRegistration=true, a broker sends at most
// 800 topics in one registration, so it needs two registrations for them.
const splitTopics = 900

// TestSplitRegistration promises that every peer shows the new permission of all topics after a broker has changed it,
// even if the broker sends its topics in several registrations. The broker must also keep all its topics if the name
// server deletes topics that a broker no longer sends (deleteTopicWithBrokerRegistration=true).
//
// Known fault (apache/rocketmq#7326): changes are ignored if a broker sends its topics in several parts.
func TestSplitRegistration(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.V550)
	c := harness.StartCluster(t)
	var topics []string
	for i := range splitTopics {
		topics = append(topics, fmt.Sprint("split-", i))
	}
	b := harness.StartBroker(t, rocketmq.BrokerConfig{
		Version: rocketmq.V550, // sends all parts with one data version, unlike 5.5.1
		Name:    "splitting", NameServers: c.Clients(), Topics: topics, Properties: []string{"enableSplitRegistration=true"},
	})
	awaitPermission(t, c, topics, 6)
	setPermission(t, b, 4) // make all topics read-only, like an operator who takes the broker out of service
	awaitPermission(t, c, topics, 4)

	harness.MustCall(t, harness.Dial(t, c.Nodes[0].Client), rocketmq.UpdateConfig("deleteTopicWithBrokerRegistration=true"))
	setPermission(t, b, 6)
	awaitPermission(t, c, topics, 6)
}

// setPermission changes the setting brokerPermission, which applies to all topics of a broker. The broker then
// registers again.
func setPermission(t *testing.T, b *rocketmq.Broker, perm int) {
	t.Helper()
	if err := rocketmq.UpdateBroker(harness.Context(t, 30*time.Second), b.Addr, fmt.Sprint("brokerPermission=", perm)); err != nil {
		t.Fatal(err)
	}
}

// awaitPermission waits until every peer shows the given permission for all topics.
func awaitPermission(t *testing.T, c *harness.Cluster, topics []string, perm int) {
	t.Helper()
	for _, n := range c.Nodes {
		conn, at := harness.Dial(t, n.Client), 0
		harness.Eventually(t, 15*time.Second, fmt.Sprintf("permission %d of all topics at %s", perm, n.ID), func() error {
			for ; at < len(topics); at++ {
				response, err := conn.Call(t.Context(), rocketmq.RouteOf(topics[at]))
				if err := rocketmq.ErrorOf(response, err); err != nil {
					return fmt.Errorf("%s: %w", topics[at], err)
				}
				if err := harness.Contains(response.Body, fmt.Sprintf(`"perm":%d,`, perm)); err != nil {
					return fmt.Errorf("%s: %w", topics[at], err)
				}
			}
			return nil
		})
	}
}
