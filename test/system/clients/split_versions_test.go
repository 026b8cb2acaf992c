//go:build long

package clients

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestSplitRegistrationWithNewVersions has a broker of RocketMQ 5.5.1, which increments its data version for each part.
// Its unchanged table needs no log entries, and its topics are still created, changed and deleted.
func TestSplitRegistrationWithNewVersions(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.V551)
	c := harness.StartCluster(t)
	harness.MustCall(t, harness.Dial(t, c.Nodes[0].Client), rocketmq.UpdateConfig("deleteTopicWithBrokerRegistration=true"))
	var topics []string
	for i := range splitTopics {
		topics = append(topics, fmt.Sprint("split-", i))
	}
	b := harness.StartBroker(t, rocketmq.BrokerConfig{
		Version: rocketmq.V551, Name: "counting", NameServers: c.Clients(), Topics: topics,
		Properties: []string{
			"enableSplitRegistration=true", "registerNameServerPeriod=10000",
			"timerWheelEnable=true", // without it, deleting a topic throws an exception
		},
	})
	awaitPermission(t, c, topics, 6)
	awaitQuietLog(t, c)

	harness.CreateTopic(t, b, "created")
	awaitPermission(t, c, []string{"created"}, 6)
	setPermission(t, b, 4)
	awaitPermission(t, c, append(topics, "created"), 4)

	const deleteTopicInBroker = 215
	deletion := &rocketmq.Frame{Code: deleteTopicInBroker, Fields: map[string]string{"topic": topics[0]}}
	harness.MustCall(t, harness.Dial(t, b.Addr), deletion)
	for _, n := range c.Nodes {
		harness.Eventually(t, 90*time.Second, "the end of the deleted topic's route at "+n.ID, func() error {
			if harness.Query(t, n.Client, rocketmq.RouteOf(topics[0])).Code != rocketmq.TopicNotExist {
				return errors.New("it still has a route")
			}
			return nil
		})
	}
	awaitPermission(t, c, append(topics[1:], "created"), 4)
}

// awaitQuietLog waits until all peers have accepted two rounds of two parts without a log entry.
func awaitQuietLog(t *testing.T, c *harness.Cluster) {
	t.Helper()
	count := func(result string) (sum float64) {
		for _, n := range c.Nodes {
			sum += harness.Metric(t, n, `namesrv_registrations_total{result="`+result+`"}`)
		}
		return sum
	}
	var logged, unchanged float64
	harness.Eventually(t, 90*time.Second, "registrations without log entries", func() error {
		if now := count("logged"); now != logged {
			logged, unchanged = now, count("unchanged")
		}
		if quiet := int(count("unchanged") - unchanged); quiet < 4*len(c.Nodes) {
			return fmt.Errorf("%d since the last of %v entries", quiet, logged)
		}
		return nil
	})
}
