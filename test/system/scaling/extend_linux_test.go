//go:build long

package scaling

import (
	"slices"
	"syscall"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestExtendUnderTraffic promises that topics can be extended to a broker that serves producers, while one peer's host is
// down. No send fails, no group skips a message, and no key moves without a question. The topic "control" is extended as
// mqadmin would do it, so its group must skip messages.
func TestExtendUnderTraffic(t *testing.T) {
	for _, version := range []rocketmq.Version{rocketmq.Default, rocketmq.V497} {
		t.Run(string(version), func(t *testing.T) {
			harness.ParallelJVMs(t)
			s, down := startLiveScene(t, version)
			keyed := s.startUnevenTraffic()
			if err := down.Process().Signal(syscall.SIGSTOP); err != nil {
				t.Fatal(err)
			}

			start(t, s.node, add+" --topic orders").exits(0, "added broker-b with 1 topic")
			if _, isCopied := s.added.topics()["ordered"]; isCopied {
				t.Error("a topic was copied that was not chosen")
			}
			start(t, s.node, add).exits(1, slices.Concat(keyed, []string{"remaps sharding keys", "--move-keys"})...)
			s.checkKeysStay(keyed)
			start(t, s.node, add+" --move-keys").exits(0, "added broker-b")
			checkDrained(t, s.node, "broker-b", false)
			harness.CheckWords(t, harness.MustCommand(t, s.node, "kv", "get", "ORDER_TOPIC_CONFIG", "ordered"), "broker-a:4;broker-b:4")
			s.checkNothingIsSkipped()
		})
	}
}

// startLiveScene starts three peers, and two brokers. The clients and the commands do not use the peer that it returns.
func startLiveScene(t *testing.T, version rocketmq.Version) (*scene, *harness.Node) {
	harness.NeedJava(t, rocketmq.Default, version)
	java := harness.NeedJava11(t)
	c := harness.StartCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", "orderMessageEnable=true\n"))
	config := rocketmq.BrokerConfig{
		Version: version, NameServers: c.Clients(), JavaDir: java, Topics: []string{"shared"},
		Properties: []string{"timerWheelEnable=true", "registerBrokerTimeoutMills=6000"}, // as long as a dead host takes
	}
	old, added := config, config
	old.Name, added.Name = "broker-a", "broker-b"
	brokers := harness.StartBrokers(t, old, added)
	s := &scene{T: t, version: version, node: c.Nodes[0]}
	s.old, s.added = admin{Broker: brokers[0], t: t}, admin{Broker: brokers[1], t: t}
	return s, c.Nodes[2]
}

// startUnevenTraffic uses topics that only the old broker has, and one that both have. It returns those with keys.
func (s *scene) startUnevenTraffic() (keyed []string) {
	s.topics, keyed = []string{"shared", "orders", "ordered"}, []string{"ordered"}
	s.consumers = []consumer{
		{"push", "sharing", "shared"}, {"push", "running", "orders"}, {"push", "stopped", "orders"},
		{"orderly", "orderly", "ordered"},
	}
	s.old.createTopic("orders", fields{"readQueueNums": "8"}) // 4.9.7 lists only the four write queues
	s.old.createTopic("ordered", fields{"order": "true"})
	harness.MustCommand(s.T, s.node, "kv", "put", "ORDER_TOPIC_CONFIG", "ordered", "broker-a:4", "--yes")
	if s.version != rocketmq.V497 {
		s.old.createTopic("steps", fields{"attributes": "+message.type=FIFO"})
		s.old.send(codeSetMode, nil, object{"topic": "orders", "consumerGroup": "popping", "mode": "POP"})
		s.topics, keyed = append(s.topics, "steps"), append(keyed, "steps")
		s.consumers = append(s.consumers, consumer{"orderly", "stopped-fifo", "steps"}, consumer{"pop", "popping", "orders"})
	}
	var err error
	if s.traffic, err = rocketmq.StartTraffic(harness.Context(s.T, patience), s.TempDir(), s.node.Client, s.key); err != nil {
		s.Fatal(err)
	}
	s.Cleanup(s.traffic.Kill)
	for _, c := range s.consumers {
		s.execute(c.mode, c.group, c.topic)
	}
	s.execute("produce", s.topics...)
	s.awaitOffsets()
	for _, c := range slices.DeleteFunc(slices.Clone(s.consumers), consumer.keepsRunning) {
		s.execute("stop", c.group)
	}
	return keyed
}

func (c consumer) keepsRunning() bool { return c.group != "stopped" && c.group != "stopped-fifo" }

// checkKeysStay requires that producers cannot use the new broker for the given topics.
func (s *scene) checkKeysStay(keyed []string) {
	topics := s.added.topics()
	for _, name := range keyed {
		if sent := s.traffic.Balance("", name).Sent["broker-b"]; sent > 0 || topics[name]["writeQueueNums"] != 0.0 {
			s.Errorf("without confirmation, broker-b has %v and %d of its messages", topics[name], sent)
		}
	}
	if order := harness.MustCommand(s.T, s.node, "kv", "get", "ORDER_TOPIC_CONFIG", "ordered"); order != "broker-a:4\n" {
		s.Errorf("without confirmation, the order configuration is %q", order)
	}
}

// checkNothingIsSkipped starts the stopped groups once the new broker's first messages have left the page cache.
func (s *scene) checkNothingIsSkipped() {
	s.added.createTopic("control", nil)
	s.topics = append(s.topics, "control")
	s.execute("produce", s.topics...)
	s.awaitSent(40)
	s.execute("produce")
	s.awaitReceived(consumer.keepsRunning)
	for _, c := range slices.DeleteFunc(slices.Clone(s.consumers), consumer.keepsRunning) {
		evictMessages(s.T, s.added)
		s.execute(c.mode, c.group, c.topic)
		s.awaitReceived(func(other consumer) bool { return other == c })
	}
	if s.version != rocketmq.V497 { // which estimates what is cached from the size of its memory
		s.checkControlSkips()
	}
	b := s.traffic.Balance("running", "orders")
	s.Logf("%d groups skipped nothing; sent to orders: %v", len(s.consumers), b.Sent)
	if len(b.Failed) > 0 {
		s.Errorf("%d sends failed, the first: %s", len(b.Failed), b.Failed[0])
	}
}
