//go:build system || long

package clients

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestBrokerLosesItsDisk promises that "namesrv topic restore" creates the topics of a broker again after the broker
// has lost its disk.
func TestBrokerLosesItsDisk(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	harness.ParallelJVMs(t)
	c := harness.StartCluster(t)
	dir := t.TempDir()
	b := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "broker-a", Dir: dir, NameServers: c.Clients()})
	topics := []string{"orders", "payments", "refunds"}
	for _, topic := range topics {
		harness.CreateTopic(t, b, topic)
	}
	if out := harness.MustCommand(t, c.Nodes[0], "doctor"); out != "no problems found\n" {
		t.Errorf("with a healthy broker: %s", out)
	}

	b.Kill()
	harness.Eventually(t, 30*time.Second, "the broker is removed", func() error {
		response, err := harness.Try(t, c.Nodes[0].Client, rocketmq.ClusterInfo())
		if err == nil {
			err = harness.Lacks(response.Body, b.Addr)
		}
		return err
	})
	if err := os.RemoveAll(filepath.Join(dir, "store")); err != nil {
		t.Fatal(err)
	}
	b, err := b.Restart(harness.Context(t, time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Kill)
	if err := b.AwaitRegistered(harness.Context(t, 2*time.Minute), c.Clients()...); err != nil {
		t.Fatal(err)
	}
	code, out, _ := harness.Command(t, c.Nodes[1], "doctor")
	harness.CheckWords(t, out, "Broker broker-a came back without 3 topics", "namesrv topic restore broker-a\n")
	if code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}

	if out := harness.MustCommand(t, c.Nodes[2], "topic", "restore", "broker-a"); out != "created 3 topics on broker-a\n" {
		t.Error(out)
	}
	for _, topic := range topics { // no need to wait: a broker registers a new topic before it answers the request that creates the topic
		if n := harness.Queues(t, c.Nodes[0], topic); n != 8 {
			t.Errorf("%s has %d queues, want 8", topic, n)
		}
	}
	if out := harness.MustCommand(t, c.Nodes[0], "doctor"); out != "no problems found\n" {
		t.Errorf("after the topics are back: %s", out)
	}
}
