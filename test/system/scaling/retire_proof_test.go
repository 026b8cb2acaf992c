//go:build long

package scaling

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// startReleases starts a name server, and "broker-a" and "broker-b" with the topic "orders". Only the first gets the
// settings.
func startReleases(t *testing.T, oldRelease, otherRelease rocketmq.Version, properties ...string) (n *harness.Node,
	old, other admin) {
	t.Helper()
	harness.NeedJava(t, oldRelease, otherRelease)
	n = harness.StartNode(t, "n1")
	config := func(name string, v rocketmq.Version, own ...string) rocketmq.BrokerConfig {
		own = append(own, "timerWheelEnable=true") // RocketMQ's default, but not the harness's
		return rocketmq.BrokerConfig{Version: v, Name: name, NameServers: []string{n.Client}, Properties: own}
	}
	brokers := harness.StartBrokers(t, config("broker-a", oldRelease, properties...), config("broker-b", otherRelease))
	harness.Eventually(t, time.Minute, "the status, which a broker lacks in its first second", func() error {
		_, err := harness.Try(t, brokers[0].Addr, &rocketmq.Frame{Code: codeStatus})
		return err
	})
	old, other = admin{Broker: brokers[0], t: t}, admin{Broker: brokers[1], t: t}
	old.createTopic("orders", nil)
	other.createTopic("orders", nil)
	return n, old, other
}

// TestRetireAcceptsDefaults promises that the default settings of different releases are no reason to refuse.
func TestRetireAcceptsDefaults(t *testing.T) {
	harness.ParallelJVMs(t)
	n, _, _ := startReleases(t, rocketmq.V533, rocketmq.V550)
	for _, name := range []string{"broker-a", "broker-b"} {
		start(t, n, "broker retire "+name+" --dry-run").exits(0, "found no remaining messages")
	}
}

// TestRetireVersion4 promises that "broker retire" finds the messages of a topic that was created again, and those in
// read-only queues, that its advice gets dead letters out, and that it outlasts a deletion and a restart.
func TestRetireVersion4(t *testing.T) {
	const codeDeleteTopic = 215
	harness.ParallelJVMs(t)
	n, old, other := startReleases(t, rocketmq.V497, rocketmq.Default)
	old.createGroups("billing")
	other.createGroups("billing")
	other.call(commit("orders", "billing", 0, 0))
	for queue := range 4 {
		old.call(commit("orders", "billing", queue, 40))
	}
	old.send(codeDeleteTopic, fields{"topic": "orders"}, nil)
	old.createTopic("orders", fields{"readQueueNums": "8", "writeQueueNums": "4"})
	old.call(message("orders", nil))
	old.call(message("orders", fields{"queueId": "7"}))
	old.createTopic("%RETRY%billing", fields{"readQueueNums": "1", "writeQueueNums": "1"})
	old.call(message("%RETRY%billing", fields{"reconsumeTimes": "99"}))
	awaitLeftovers(t, n, "invalid-offset orders@billing 2", "dead-letters %DLQ%billing 1")

	start(t, n, retire+" --wait").exits(1, "mqadmin printMsg", "mqadmin resetOffsetByTime")
	harness.CheckWords(t, harness.MQAdmin(t, rocketmq.Default, "printMsg", "-n", n.Client, "-t", "%DLQ%billing"), "BODY: left")
	t.Log(harness.MQAdmin(t, rocketmq.Default, "resetOffsetByTime", "-n", n.Client, "-g", "billing", "-t", "orders", "-s", "0"))
	awaitLeftovers(t, n, "backlog orders@billing 2", "dead-letters %DLQ%billing 1")

	waiting := start(t, n, retire+" --wait --abandon %DLQ%billing").awaitStep("waiting for")
	old.Stop()
	waiting.awaitStep("checking again until")
	restarted, err := old.Restart(harness.Context(t, patience))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(restarted.Kill)
	old.send(codeDeleteTopic, fields{"topic": "orders"}, nil)
	waiting.exits(0, "safe to stop broker-a", "Disable their services")
}

// TestRetireFindsHiddenUse promises that "broker retire" finds traces without another broker, a producer that has lost
// the name servers, and compacted messages whose commit log file has expired.
func TestRetireFindsHiddenUse(t *testing.T) {
	const codeMinOffset, codeHeartbeat, codeRoute, codeDeleteExpired = 31, 34, 105, 329
	harness.ParallelJVMs(t)
	n, old, other := startReleases(t, rocketmq.Default, rocketmq.Default, "traceTopicEnable=true",
		"mappedFileSizeCommitLog=1048576", "fileReservedTime=0", "cleanResourceInterval=1000")
	start(t, n, retire).exits(1, "setting:traceTopicEnable", "RMQ_SYS_TRACE_TOPIC")
	const accepting = retire + " --abandon setting:traceTopicEnable,orders"

	for _, b := range []admin{old, other} {
		b.createTopic("prices", fields{"attributes": "+cleanup.policy=COMPACTION"})
	}
	for i := range 5 {
		old.call(message("prices", fields{"properties": fmt.Sprintf("KEYS\x01%d\x02", i)}))
	}
	for range 4 {
		old.call(rocketmq.SendMessage("orders", strings.Repeat("x", 600_000)))
	}

	if _, err := harness.Try(t, n.Client, &rocketmq.Frame{Code: codeRoute, Fields: fields{"topic": "orders"}}); err != nil {
		t.Fatal(err)
	}
	producer := harness.Dial(t, old.Addr)
	harness.MustCall(t, producer, &rocketmq.Frame{Code: codeHeartbeat,
		Body: []byte(`{"clientID":"shop-1","producerDataSet":[{"groupName":"shop"}]}`)})
	start(t, n, accepting+",prices").exits(1, "client:127.0.0.1", "These clients have not queried", "accepted that")

	old.send(codeDeleteExpired, nil, nil)
	harness.Eventually(t, 2*time.Minute, "the expiry of the commit log file", func() error {
		response := old.call(&rocketmq.Frame{Code: codeMinOffset, Fields: fields{"topic": "prices", "queueId": "0"}})
		if response.Fields["offset"] != "5" {
			return fmt.Errorf("the queue starts at %s", response.Fields["offset"])
		}
		return nil
	})
	out := start(t, n, accepting+" --dry-run").exits(0)
	harness.CheckWords(t, strings.Join(strings.Fields(out), " "), "unread 5 prices")
}
