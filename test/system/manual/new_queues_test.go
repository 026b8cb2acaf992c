//go:build long

package manual

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	newQueueTrials = 24 // per procedure; each trial has its own topic and consumer group
	queuesPerTopic = 8  // on each broker
	trialTimeout   = 5 * time.Minute
)

// TestNewQueuesLoseNothing promises that "Add a broker by hand" in docs/reference/scaling.md loses no message, even if
// producers send at the worst moment of a consumer's rebalance. A control shows that the same clients do lose messages
// when the queues are writable from the start.
func TestNewQueuesLoseNothing(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t)
	brokers := harness.StartBrokers(t,
		rocketmq.BrokerConfig{Name: "broker-a", NameServers: c.Clients()},
		rocketmq.BrokerConfig{Name: "broker-b", NameServers: c.Clients()})
	old, added := brokers[0], brokers[1]

	t.Run("drained", func(t *testing.T) {
		tr := startTrials(t, c, old, added)
		harness.MustCommand(t, c.Nodes[0], "broker", "drain", added.Name)
		tr.updateTopics(t)
		tr.awaitConsumers(t)
		harness.MustCommand(t, c.Nodes[0], "broker", "undrain", added.Name)
		tr.checkFirstSends(t)
	})
	t.Run("control", func(t *testing.T) {
		tr := startTrials(t, c, old, added)
		tr.updateTopics(t)
		tr.awaitConsumers(t)
		tr.checkSkipped(t)
	})
}

// trials is a set of topics that exist on one broker, have running consumers, and are about to get queues on another.
type trials struct {
	nameServers []string
	added       *rocketmq.Broker
	topics      []string // also the names of the consumer groups
	clients     *rocketmq.NewQueues
}

func startTrials(t *testing.T, c *harness.Cluster, old, added *rocketmq.Broker) *trials {
	t.Helper()
	tr := &trials{nameServers: c.Clients(), added: added}
	_, procedure, _ := strings.Cut(t.Name(), "/")
	for i := range newQueueTrials {
		tr.topics = append(tr.topics, fmt.Sprintf("%s-%d", procedure, i))
		harness.CreateTopic(t, old, tr.topics[i])
	}
	var err error
	tr.clients, err = rocketmq.StartNewQueues(harness.Context(t, trialTimeout), rocketmq.NewQueuesConfig{
		Dir: t.TempDir(), NameServers: tr.nameServers, NewBroker: added.Name, Topics: tr.topics,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		tr.clients.Kill()
		if t.Failed() {
			t.Logf("sent: %v\n%s", tr.clients.Balance().Sent, tr.clients.Problems())
		}
	})
	return tr
}

// mqadmin runs a command once for each topic, whose name it appends to the arguments.
func (tr *trials) mqadmin(t *testing.T, command string, args ...string) []string {
	t.Helper()
	var commands [][]string
	for _, topic := range tr.topics {
		start := []string{command, "-n", strings.Join(tr.nameServers, ";")}
		commands = append(commands, slices.Concat(start, args, []string{topic}))
	}
	return harness.MQAdmins(t, rocketmq.Default, commands...)
}

// updateTopics creates all topics on the added broker.
func (tr *trials) updateTopics(t *testing.T) {
	t.Helper()
	queues := fmt.Sprint(queuesPerTopic)
	args := []string{"-b", tr.added.Addr, "-r", queues, "-w", queues, "-t"}
	harness.Eventually(t, trialTimeout, "the topics on "+tr.added.Name, func() error {
		for _, out := range tr.mqadmin(t, "updateTopic", args...) {
			if err := harness.Contains([]byte(out), "success"); err != nil {
				return err
			}
		}
		return nil
	})
}

// awaitConsumers repeats the check from the manual until every group has taken the new queues.
func (tr *trials) awaitConsumers(t *testing.T) {
	t.Helper()
	harness.Eventually(t, trialTimeout, "consumers for the new queues", func() error {
		for i, out := range tr.mqadmin(t, "consumerProgress", "-s", "true", "-g") {
			if err := checkAssigned(out, tr.topics[i], tr.added.Name); err != nil {
				return err
			}
		}
		return nil
	})
}

// checkAssigned returns an error unless the output of "mqadmin consumerProgress -s true" shows a client for every queue
// of a topic on a broker.
func checkAssigned(out, topic, broker string) error {
	const topicColumn, brokerColumn, clientColumn = 0, 1, 5
	assigned := 0
	for line := range strings.Lines(out) {
		row := strings.Fields(line)
		isNewQueue := len(row) > clientColumn && row[topicColumn] == topic && row[brokerColumn] == broker
		if isNewQueue && row[clientColumn] != "N/A" {
			assigned++
		}
	}
	if assigned != queuesPerTopic {
		return fmt.Errorf("%d queues of %s on %s have a client:\n%s", assigned, topic, broker, out)
	}
	return nil
}

// checkFirstSends starts a rebalance that moves the new queues to another consumer, during which the producer sends to
// them for the first time. Every message must arrive.
func (tr *trials) checkFirstSends(t *testing.T) {
	t.Helper()
	if early := tr.clients.Balance().Sent[tr.added.Name]; early > 0 {
		t.Errorf("%d messages went to %s before it was writable", early, tr.added.Name)
	}
	if err := tr.clients.AddConsumers(); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, trialTimeout, "all messages arrive", func() error {
		b := tr.clients.Balance()
		if err := tr.checkAllSent(b); err != nil {
			return err
		}
		return missingError(b)
	})
	b := tr.clients.Balance()
	t.Logf("%d trials lost nothing; sent: %v", len(tr.topics), b.Sent)
	if len(b.Failed) > 0 {
		t.Errorf("%d sends failed, the first: %s", len(b.Failed), b.Failed[0])
	}
}

// checkAllSent returns an error until each trial has sent to the added broker during the offset query of each queue.
func (tr *trials) checkAllSent(b rocketmq.Balance) error {
	sent := map[string]int{}
	for _, m := range slices.Concat(b.Received, b.Missing) {
		if m.Broker == tr.added.Name {
			sent[m.Topic]++
		}
	}
	for _, topic := range tr.topics {
		if sent[topic] < queuesPerTopic*queuesPerTopic {
			return fmt.Errorf("%d messages of %s are on %s; failed: %.500q", sent[topic], topic, tr.added.Name, b.Failed)
		}
	}
	return nil
}

// checkSkipped waits until a consumer has skipped a message, that is, has received a later one from the same queue.
func (tr *trials) checkSkipped(t *testing.T) {
	t.Helper()
	harness.Eventually(t, time.Minute, "a skipped message", func() error {
		b := tr.clients.Balance()
		skipped := map[string]rocketmq.Stored{} // one message for each trial
		for _, m := range b.Missing {
			isLater := func(r rocketmq.Stored) bool {
				return r.Topic == m.Topic && r.Broker == m.Broker && r.Queue == m.Queue && r.Offset > m.Offset
			}
			if slices.ContainsFunc(b.Received, isLater) {
				skipped[m.Topic] = m
			}
		}
		for _, example := range skipped {
			t.Logf("%d of %d trials lost a message, such as %v", len(skipped), len(tr.topics), example)
			return nil
		}
		return fmt.Errorf("the trials no longer provoke the race; sent: %v", b.Sent)
	})
}
