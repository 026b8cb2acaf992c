//go:build long

package threehosts

import (
	"fmt"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	brokerName  = "broker-a"
	ledgerTopic = "orders"
)

// traffic is the load on the cluster: a real broker, a Java producer and consumer, and a KV writer.
type traffic struct {
	t      *testing.T
	broker *rocketmq.Broker
	ledger *rocketmq.Ledger
	writer *kvWriter
	topics int // number of topics created for new clients
}

func nameServers() string { return strings.Join(clientAddrs(hosts...), ";") }

// startTraffic starts the load. The broker finds the cluster only through the given lines of broker.conf.
func startTraffic(t *testing.T, brokerConf string, jvmOptions []string, admin rocketmq.Key) *traffic {
	t.Helper()
	broker := harness.StartBroker(t, rocketmq.BrokerConfig{
		Name: brokerName, Host: outside, Port: 10911, Topics: []string{ledgerTopic}, Options: jvmOptions,
		// With automatic topic creation, a producer without a route would use that of the default topic.
		Properties: []string{brokerConf, "timerWheelEnable=true", "autoCreateTopicEnable=false"},
	})
	ctx := harness.Context(t, limit)
	if err := broker.AwaitRegistered(ctx, clientAddrs(hosts...)...); err != nil {
		t.Fatal(err)
	}
	ledger, err := rocketmq.StartLedger(ctx, t.TempDir(), nameServers(), ledgerTopic, "billing", rocketmq.LedgerFromFirstOffset)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(ledger.Kill)
	writer := &kvWriter{t: t, key: admin}
	writer.start()
	return &traffic{t: t, broker: broker, ledger: ledger, writer: writer}
}

// check verifies that the running hosts serve routes and commit writes, and that nothing has failed or been lost.
func (tr *traffic) check(running ...string) {
	tr.t.Helper()
	before := tr.sent()
	tr.checkRoute(running...)
	tr.writer.awaitWrite()
	tr.writer.checkKept(running...)
	tr.checkNewClient(tr.newTopic(running[0]))
	if tr.sent() == before {
		tr.t.Fatal("the producer has stopped sending")
	}
}

// checkRoute requires the broker's route in the first response on a new connection to each host.
func (tr *traffic) checkRoute(hosts ...string) {
	tr.t.Helper()
	for _, addr := range clientAddrs(hosts...) {
		response := harness.Query(tr.t, addr, rocketmq.RouteOf(ledgerTopic))
		if err := harness.Contains(response.Body, tr.broker.Addr); err != nil {
			tr.t.Fatalf("route at %s: code %d %q: %v", addr, response.Code, response.Remark, err)
		}
	}
}

// newTopic creates a topic and waits for its route, which proves that the broker can still register.
func (tr *traffic) newTopic(host string) string {
	tr.t.Helper()
	tr.topics++
	topic := fmt.Sprint("new-", tr.topics)
	harness.CreateTopic(tr.t, tr.broker, topic)
	harness.Eventually(tr.t, limit, "route of "+topic, func() error {
		return rocketmq.ErrorOf(harness.Try(tr.t, clientAddrs(host)[0], rocketmq.RouteOf(topic)))
	})
	return topic
}

// checkNewClient starts a Java producer and waits for its first message. The producer may retry that message, because
// the Java client queries only one name server per attempt, and can pick a dead host.
func (tr *traffic) checkNewClient(topic string) {
	tr.t.Helper()
	ctx := harness.Context(tr.t, limit)
	sender, err := rocketmq.StartJavaSender(ctx, tr.t.TempDir(), topic, "-Drocketmq.namesrv.addr="+nameServers())
	if err != nil {
		tr.t.Fatal(err)
	}
	sender.Kill()
}

// sent returns the number of acknowledged messages. It fails the test if any send has failed.
func (tr *traffic) sent() int {
	tr.t.Helper()
	balance := tr.ledger.Balance()
	if len(balance.Failed) > 0 {
		tr.t.Fatalf("%d sends failed, starting with: %s", len(balance.Failed), balance.Failed[0])
	}
	return balance.Sent[brokerName]
}

// finish stops the load, and waits until the consumer has every acknowledged message.
func (tr *traffic) finish() {
	tr.t.Helper()
	tr.writer.stop()
	tr.writer.checkKept(hosts...)
	if err := tr.ledger.StopSending(harness.Context(tr.t, limit)); err != nil {
		tr.t.Fatal(err)
	}
	harness.Eventually(tr.t, limit, "all messages", func() error {
		if missing := tr.ledger.Balance().Missing; len(missing) > 0 {
			return fmt.Errorf("%d are missing, starting with %v", len(missing), missing[0])
		}
		return nil
	})
	tr.t.Logf("%d messages sent and consumed; %d of %d KV writes acknowledged and kept",
		tr.sent(), len(tr.writer.acknowledged()), tr.writer.attempts)
}
