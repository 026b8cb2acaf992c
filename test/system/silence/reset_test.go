//go:build system || long

package silence

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// resetLimit is generous, but less than the 180 s for which a stored broker could stay. The simulator checks the deadlines.
const resetLimit = 2 * time.Minute

// TestReset kills all peers and three real brokers, and starts them again. One broker has lost its store, one has another name,
// and one has lost its store in controller mode.
func TestReset(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	t.Parallel()
	for _, peers := range harness.ShortOrLong([]int{3}, []int{1, 3}) {
		t.Run(fmt.Sprint(peers, " peers"), func(t *testing.T) {
			harness.ParallelJVMs(t)
			testReset(t, peers)
		})
	}
}

func testReset(t *testing.T, peers int) {
	c, err := harness.NewCluster(harness.Binary(t), t.TempDir(), peers)
	if err != nil {
		t.Fatal(err)
	}
	harness.CleanUp(t, c.Nodes...)
	harness.StartAll(t, c)
	n := c.Nodes[0]
	harness.MustCommand(t, n, "config", "set", "enableControllerInNamesrv=true")

	emptiedDir, controlledDir := t.TempDir(), t.TempDir()
	brokers := harness.StartBrokers(t,
		rocketmq.BrokerConfig{Name: "emptied", Dir: emptiedDir, NameServers: c.Clients()},
		rocketmq.BrokerConfig{Name: "old-name", NameServers: c.Clients()},
		rocketmq.BrokerConfig{Name: "controlled", Dir: controlledDir, NameServers: c.Clients(),
			Properties: []string{"enableControllerMode=true", "controllerAddr=" + strings.Join(c.Clients(), ";")}})
	emptied, controlled := brokers[0], brokers[2]
	harness.CreateTopic(t, emptied, "orders")
	harness.Eventually(t, resetLimit, "a peer has stored that it can probe old-name", func() error {
		stored, err := os.ReadFile(filepath.Join(n.DataDir(), "reachable-brokers.json"))
		if err == nil && !strings.Contains(string(stored), "old-name") {
			err = fmt.Errorf("it has stored %s", stored)
		}
		return err
	})

	c.Kill()
	for _, b := range brokers {
		b.Kill()
	}
	for _, dir := range []string{emptiedDir, controlledDir} {
		if err := os.RemoveAll(filepath.Join(dir, "store")); err != nil {
			t.Fatal(err)
		}
	}
	began := time.Now()
	harness.StartAll(t, c)
	restart(t, emptied)
	controlled = restart(t, controlled)
	harness.StartBroker(t, rocketmq.BrokerConfig{Name: "new-name", NameServers: c.Clients()})

	awaitGone := func(name string, list *rocketmq.Frame) {
		harness.Eventually(t, resetLimit, name+" is gone", func() error {
			response, err := harness.Try(t, n.Client, list)
			if err != nil {
				return err
			}
			return harness.Lacks(response.Body, name)
		})
		t.Logf("%s was gone at most %.0f s after the peers were started", name, time.Since(began).Seconds())
	}
	awaitGone("orders", rocketmq.AllTopics())
	awaitGone("old-name", rocketmq.ClusterInfo())
	if out := harness.MustCommand(t, n, "topic", "restore", "emptied"); out != "created 1 topic on emptied\n" {
		t.Error(out)
	}
	harness.Queues(t, n, "orders")

	harness.Eventually(t, resetLimit, "doctor gives the command and its risk", func() error {
		_, out, _ := harness.Command(t, n, "doctor")
		if !strings.Contains(out, "(messages can be lost): namesrv controller clean controlled 1") {
			return fmt.Errorf("it prints %s", out)
		}
		return nil
	})
	awaitGone("controlled", rocketmq.ClusterInfo()) // an empty broker is never elected automatically
	code, _, refusal := harness.Command(t, n, "controller", "clean", "controlled", "1")
	if code != 1 || !strings.Contains(refusal, "--yes") {
		t.Fatalf("without consent, controller clean exits with %d: %s", code, refusal)
	}
	harness.MustCommand(t, n, "controller", "clean", "--yes", "controlled", "1")
	if err := controlled.AwaitRegistered(harness.Context(t, resetLimit), c.Clients()...); err != nil {
		t.Error(err)
	}
}

func restart(t *testing.T, b *rocketmq.Broker) *rocketmq.Broker {
	t.Helper()
	b, err := b.Restart(harness.Context(t, resetLimit))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Kill)
	return b
}
