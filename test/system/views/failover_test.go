//go:build long

package views

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestOutsideProducerFollowsTheMaster promises that a view follows a fail-over in controller mode, in which the broker
// ID 0 moves to another forwarded port. Before and after it, the slave copies from the master's inner address, because
// it has no route to any other.
func TestOutsideProducerFollowsTheMaster(t *testing.T) {
	const afterwards = "after-fail-over"
	harness.NeedJava(t, rocketmq.Default)
	harness.ParallelJVMs(t)
	s, n := startSite(t, 2)
	harness.MustCommand(t, n, "config", "set", "enableControllerInNamesrv=true")
	ports := []int{brokerPort, brokerPort + 10}
	var configs []rocketmq.BrokerConfig
	for i, port := range ports {
		config := s.broker(t, i)
		config.Env, config.Topics = declare(port), []string{topic, afterwards}
		config.Properties = []string{"enableControllerMode=true", "controllerAddr=" + s.inside, "allAckInSyncStateSet=true", "haSendHeartbeatInterval=1500"}
		configs = append(configs, config)
	}
	brokers := harness.StartBrokers(t, configs...)
	for i, b := range brokers {
		s.Forward(t, ports[i], b.Addr)
	}
	first, second := s.awaitInSync(t, brokers...)

	producer, err := rocketmq.StartJavaSenderIn(harness.Context(t, limit), s.Outside.Netns, t.TempDir(), topic,
		"-Drocketmq.namesrv.addr="+s.outside, "-Dsteady.poll=1000")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(producer.Kill)
	awaitCopying(t, first, second)

	first.Kill()
	began := time.Now()
	awaitMessages(t, second, stored(t, second)+10) // with its master dead, only the producer can add messages
	t.Logf("the new master has stored ten messages after %v", harness.Since(began))
	if err := producer.SendTo(harness.Context(t, limit), afterwards); err != nil {
		t.Fatalf("%v\n%s", err, producer.Output())
	}

	returned, err := first.Restart(harness.Context(t, limit))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(returned.Kill)
	if master, _ := s.awaitInSync(t, returned, second); master != second {
		t.Fatalf("the master is %s, want %s", master.Addr, second.Addr)
	}
	awaitCopying(t, second, returned)
}

// awaitInSync waits until the controller has a master at a registered address, and both brokers are in sync.
func (s site) awaitInSync(t *testing.T, pair ...*rocketmq.Broker) (master, slave *rocketmq.Broker) {
	t.Helper()
	harness.Eventually(t, limit, "both brokers in sync", func() error {
		response, err := harness.Try(t, s.inside, rocketmq.GroupMember{Group: pair[0].Name}.Info())
		if err != nil {
			return err
		}
		e, err := rocketmq.ElectedIn(response)
		i := slices.IndexFunc(pair, func(b *rocketmq.Broker) bool { return b.Addr == e.Addr })
		if err != nil || i < 0 || len(e.InSync) != 2 {
			return fmt.Errorf("the controller reports %+v, %v", e, err)
		}
		master, slave = pair[i], pair[1-i]
		return nil
	})
	return master, slave
}

// awaitCopying waits until the slave has messages and a topic that the master gets after this call. A slave copies
// messages from the master's HA port, and topics from its registered address.
func awaitCopying(t *testing.T, master, slave *rocketmq.Broker) {
	t.Helper()
	fresh := fmt.Sprint("created-", time.Now().UnixMilli())
	harness.CreateTopic(t, master, fresh)
	awaitMessages(t, slave, stored(t, master)+10)
	harness.Eventually(t, limit, "the slave has the new topic", func() error {
		return rocketmq.KnowsTopic(harness.Context(t, limit), slave.Addr, fresh)
	})
}

func awaitMessages(t *testing.T, b *rocketmq.Broker, want int) {
	t.Helper()
	harness.Eventually(t, limit, "new messages at "+b.Addr, func() error {
		if got := stored(t, b); got < want {
			return fmt.Errorf("%d messages, want %d", got, want)
		}
		return nil
	})
}

// stored returns the number of messages that a broker has in the 8 queues of the topic.
func stored(t *testing.T, b *rocketmq.Broker) (sum int) {
	t.Helper()
	for queue := range 8 {
		n, err := rocketmq.MaxOffset(harness.Context(t, limit), b.Addr, topic, queue)
		if err != nil {
			t.Fatal(err)
		}
		sum += n
	}
	return sum
}
