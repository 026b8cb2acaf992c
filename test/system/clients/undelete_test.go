//go:build system || long

package clients

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestUndeleteUnderTraffic deletes a FIFO topic with mqadmin while a producer sends to it, and brings it back.
func TestUndeleteUnderTraffic(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	harness.ParallelJVMs(t)
	c := harness.StartCluster(t)
	n := c.Nodes[0]
	b := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "broker-a", NameServers: c.Clients(),
		Properties: []string{"autoCreateTopicEnable=false", "timerWheelEnable=true"}}) // deletions need the wheel
	if err := rocketmq.CreateTypedTopic(harness.Context(t, time.Minute), b.Addr, "orders", "FIFO"); err != nil {
		t.Fatal(err)
	}
	awaitSends := startFIFOProducer(t, c.Nodes[1].Client, b)
	awaitSends(true)
	checkOutput(t, n, "kv put --yes ORDER_TOPIC_CONFIG orders broker-a:8")

	servers := fmt.Sprintf("%s;%s;%s", c.Nodes[0].Client, c.Nodes[1].Client, c.Nodes[2].Client)
	out := harness.MQAdmin(t, rocketmq.Default, "deleteTopic", "-n", servers, "-c", "DefaultCluster", "-t", "orders")
	harness.CheckWords(t, out, "from NameServer success")
	harness.Query(t, n.Client, rocketmq.DeleteKV("ORDER_TOPIC_CONFIG", "orders")) // as the admin API does next
	awaitSends(false)
	harness.Eventually(t, time.Minute, "status mentions the topic", func() error {
		_, out, _ := harness.Command(t, n, "status")
		return harness.Contains([]byte(out), "Clients still query orders")
	})
	checkOutput(t, n, "topic explain orders", "orders was deleted", "namesrv topic undelete orders")
	awaitDoctor(t, n, "no problems found")

	checkOutput(t, n, "topic undelete orders --dry-run", "FIFO", "pending", "nothing was changed")
	checkOutput(t, n, "topic undelete orders", "created orders on 1 broker", "consumer offsets")
	awaitSends(true)
	config := harness.Query(t, b.Addr, rocketmq.TopicConfigOf("orders"))
	harness.CheckWords(t, string(config.Body), `"message.type":"FIFO"`, `"perm":6`, `"writeQueueNums":8`)
	checkOutput(t, n, "kv get ORDER_TOPIC_CONFIG orders", "broker-a:8")
	checkOutput(t, n, "topic undelete orders", "nothing was changed")
	awaitDoctor(t, n, "no problems found")

	checkOutput(t, n, "topic delete orders --yes") // the broker keeps the topic
	checkOutput(t, n, "topic undelete orders", "exists", "nothing was changed")
}

// startFIFOProducer queries the route of "orders" and sends to it until the test ends. The result waits for the next
// send that succeeds, or fails.
func startFIFOProducer(t *testing.T, nameServer string, b *rocketmq.Broker) (await func(succeeds bool)) {
	var sent, failed atomic.Int64
	ctx, cancel := context.WithCancel(t.Context())
	var producer sync.WaitGroup
	producer.Go(func() {
		for pace := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-pace {
			noRoute := rocketmq.ErrorOf(rocketmq.Query(ctx, nameServer, rocketmq.RouteOf("orders")))
			refused := rocketmq.ErrorOf(rocketmq.Query(ctx, b.Addr, rocketmq.SendTypedMessage(b.Name, "orders", "FIFO")))
			if noRoute == nil && refused == nil {
				sent.Add(1)
			} else if noRoute != nil && refused != nil {
				failed.Add(1)
			}
		}
	})
	t.Cleanup(func() {
		cancel()
		producer.Wait()
	})
	return func(succeeds bool) {
		t.Helper()
		count := &failed
		if succeeds {
			count = &sent
		}
		before := count.Load()
		harness.Eventually(t, time.Minute, fmt.Sprintf("a send succeeds: %t", succeeds), func() error {
			if count.Load() == before {
				return fmt.Errorf("%d sends have succeeded, and %d have failed", sent.Load(), failed.Load())
			}
			return nil
		})
	}
}
