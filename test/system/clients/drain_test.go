//go:build long

package clients

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

// TestDrain promises that "namesrv broker drain --wait" takes a broker out of service, and that clients can send all
// messages meanwhile. After the command has returned, clients send no message to this broker, even if the broker gets a
// new topic.
func TestDrain(t *testing.T) {
	harness.ParallelJVMs(t)
	const topic, created = "drained-topic", "created-after-the-drain"
	c := harness.StartCluster(t)
	brokers := harness.StartBrokers(t,
		rocketmq.BrokerConfig{Name: "drained", NameServers: c.Clients()}, rocketmq.BrokerConfig{Name: "other", NameServers: c.Clients()})
	drained, other := brokers[0], brokers[1]
	for _, b := range brokers {
		harness.CreateTopic(t, b, topic)
	}
	client := goclient.Start(t, topic, c.Clients()...)
	sender := client.StartSender(t, topic)
	java, err := rocketmq.StartJavaSender(harness.Context(t, time.Minute), t.TempDir(), topic, "-Drocketmq.namesrv.addr="+strings.Join(c.Clients(), ";"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(java.Kill)

	t.Log(harness.MustCommand(t, c.Nodes[1], "broker", "drain", drained.Name, "--wait"))
	before, elsewhere := messagesOn(t, drained, topic), messagesOn(t, other, topic)
	if before == 0 {
		t.Error("the broker had no messages before")
	}
	harness.CreateTopic(t, drained, created)
	for _, n := range c.Nodes {
		harness.Eventually(t, 10*time.Second, "route of a new topic at "+n.ID, func() error {
			return harness.Contains(harness.Query(t, n.Client, rocketmq.RouteOf(created)).Body, `"perm":4`)
		})
	}
	harness.Eventually(t, time.Minute, "more messages", func() error {
		if now := messagesOn(t, other, topic); now < elsewhere+500 {
			return fmt.Errorf("%d messages, %d before", now, elsewhere)
		}
		return nil
	})
	if now := messagesOn(t, drained, topic); now != before {
		t.Errorf("%d messages went to the drained broker", now-before)
	}
	sender.Check(t, "while a broker was drained", client)
	if _, failed, err := java.Finish(harness.Context(t, time.Minute)); failed > 0 || err != nil {
		t.Errorf("%d messages of the Java client failed, %v\n%s", failed, err, java.Output())
	}
}

// messagesOn returns how many messages a broker has stored for a topic.
func messagesOn(t *testing.T, b *rocketmq.Broker, topic string) (sum int) {
	t.Helper()
	for queue := range 8 {
		count, err := rocketmq.MaxOffset(harness.Context(t, 10*time.Second), b.Addr, topic, queue)
		if err != nil {
			t.Fatal(err)
		}
		sum += count
	}
	return sum
}
