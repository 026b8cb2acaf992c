//go:build long

package manual

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestAddAndRetireABroker promises that the sections "Add a broker" and "Retire a broker" of docs/maintenance.md replace
// one real broker with another. Meanwhile a producer and a consumer run, and no message fails or is lost, not even a
// delayed or a retried one.
func TestAddAndRetireABroker(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.V550, rocketmq.Default)
	harness.NeedProgram(t, "jq", "jq")
	p := openPage(t, "maintenance.md#Add a broker#Retire a broker", "ns1", "mq1", "mq2")
	ns1 := p.hosts["ns1"]
	installTrial(t, ns1)
	ns1.Serve(t, "namesrv server")
	old := p.startBroker(t, "mq1", "broker-a", rocketmq.V550) // the replacement is also an upgrade
	ns1.Run(t, "mqadmin updateSubGroup -n ns1:9876 -b mq1:10911 -g billing")
	ledger, err := rocketmq.StartLedger(harness.Context(t, 2*time.Minute), t.TempDir(), p.clientPort("ns1"), "orders", "billing")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(ledger.Kill)

	ns1.Run(t, "mqadmin updateTopic -n ns1:9876 -t steps -r 3 -w 2 -o true -a +message.type=FIFO -b "+old.Addr)

	p.startBroker(t, "mq2", "broker-b", rocketmq.Default)
	p.await(t, "namesrv doctor", "namesrv broker add --like broker-a broker-b")
	p.confirm(t, "broker add", "added broker-b", "steps")
	p.checkCopiedTopics(t)
	awaitSent(t, ledger, "broker-b", 100)

	p.confirm(t, "broker retire", "delayed messages", "timer messages", "safe to stop broker-a")
	p.run(t, "--abandon", "safe to stop broker-a")
	drained := ledger.Balance().Sent["broker-a"]
	old.Stop()
	p.await(t, "namesrv broker explain broker-a", "broker-a is gone")
	p.run(t, "broker forget")
	awaitSent(t, ledger, "broker-b", ledger.Balance().Sent["broker-b"]+100)

	checkLedger(t, ledger)
	if late := ledger.Balance().Sent["broker-a"] - drained; late > 0 {
		t.Errorf("%d messages went to the drained broker", late)
	}
	if _, out := ns1.Try(t, "namesrv doctor; namesrv status"); strings.Contains(out, "broker-a") {
		t.Errorf("the retired broker is still reported: %s", out)
	}
}

// checkCopiedTopics requires that the new broker has the same topics as the old one, with the same settings.
func (p *page) checkCopiedTopics(t *testing.T) {
	t.Helper()
	ns1 := p.hosts["ns1"]
	ns1.Run(t, "mqadmin exportMetadata -n ns1:9876 -b mq1:10911 -t -f \"$PWD\"")
	ns1.Run(t, "mqadmin exportMetadata -n ns1:9876 -b mq2:10911 -t -f \"$PWD/copied\"")
	const topics = "jq -cS .topicConfigTable "
	got, want := ns1.Run(t, topics+"copied/topic.json"), ns1.Run(t, topics+"topic.json")
	harness.CheckWords(t, got, `"message.type":"FIFO"`, `"order":true`, `"readQueueNums":3`)
	if got != want {
		t.Fatalf("the new broker has %s, want %s", got, want)
	}
}

// startBroker starts a real broker at port 10911 of a host. It creates neither topics nor consumer groups by itself. Only
// broker-a has a topic from the beginning.
func (p *page) startBroker(t *testing.T, host, name string, v rocketmq.Version) *rocketmq.Broker {
	t.Helper()
	config := rocketmq.BrokerConfig{
		Version: v, Name: name, NameServers: []string{p.clientPort(p.first)},
		Netns: p.hosts[host].Netns, Host: p.hosts[host].Address, Port: 10911,
		Properties: []string{"autoCreateTopicEnable=false", "autoCreateSubscriptionGroup=false", "timerWheelEnable=true"},
	}
	if name == "broker-a" {
		config.Topics = []string{"orders"}
	}
	return harness.StartBroker(t, config)
}

// confirm runs a block whose last command asks for confirmation, and must then print the given words.
func (p *page) confirm(t *testing.T, containing string, words ...string) {
	t.Helper()
	b := p.block(t, containing)
	p.markUsed(b)
	command := p.hosts[p.first].Start(t, p.hosts[p.first].Home, "exec 2>&1\n"+strings.TrimSpace(b.Text)+" --yes")
	if code, err := command.ExitCode(harness.Context(t, 10*time.Minute)); code != 0 || err != nil {
		t.Fatalf("exit code %d: %v\n%s", code, err, command.Stdout())
	}
	t.Log(command.Stdout())
	harness.CheckWords(t, command.Stdout(), words...)
}

// awaitSent waits until a broker has stored the given number of messages.
func awaitSent(t *testing.T, ledger *rocketmq.Ledger, broker string, count int) {
	t.Helper()
	harness.Eventually(t, 2*time.Minute, "messages on "+broker, func() error {
		if sent := ledger.Balance().Sent; sent[broker] < count {
			return fmt.Errorf("sent: %v", sent)
		}
		return nil
	})
}

// checkLedger stops the producer, and checks that all messages were sent and arrive.
func checkLedger(t *testing.T, ledger *rocketmq.Ledger) {
	t.Helper()
	if err := ledger.StopSending(harness.Context(t, time.Minute)); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, 2*time.Minute, "all messages arrive", func() error { return missingError(ledger.Balance()) })
	b := ledger.Balance()
	t.Logf("sent: %v; %d failed, %d lost", b.Sent, len(b.Failed), len(b.Missing))
	if len(b.Failed) > 0 {
		t.Errorf("the first failure: %s", b.Failed[0])
	}
}

// missingError returns an error with the broker, queue and offset of the first missing messages, or nil if all arrived.
func missingError(b rocketmq.Balance) error {
	if len(b.Missing) == 0 {
		return nil
	}
	return fmt.Errorf("%d messages are missing, starting with %v", len(b.Missing), b.Missing[:min(len(b.Missing), 20)])
}
