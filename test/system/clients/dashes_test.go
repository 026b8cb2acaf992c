//go:build long

package clients

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestAdviceForATopicWithoutQueues promises that mqadmin accepts the command that "topic explain" prints for a topic
// without queues, although its name begins with "-", and that the command helps.
func TestAdviceForATopicWithoutQueues(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	harness.ParallelJVMs(t)
	c := harness.StartCluster(t)
	b := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "broker-a", Dir: t.TempDir(), NameServers: c.Clients()})
	explainAfter := func(command, want string) (out string) {
		t.Helper()
		args := strings.Fields(strings.ReplaceAll(command, "'", ""))[1:]
		said, err := rocketmq.MQAdmin(harness.Context(t, time.Minute), rocketmq.Default, args...)
		if err != nil {
			t.Fatalf("%s: %v: %s", command, err, said)
		}
		harness.Eventually(t, 30*time.Second, want, func() error {
			if _, out, _ = harness.Run(t, "topic", "explain", "--admin", c.Nodes[0].Admin, "--", "-orders"); !strings.Contains(out, want) {
				return errors.New(said + out)
			}
			return nil
		})
		return out
	}
	out := explainAfter("mqadmin updateTopic -b "+b.Addr+" -t-orders -r 0 -w 0 -p 4", "has no write queues")
	if strings.Contains(out, "add-write") {
		t.Errorf("add-write cannot help:\n%s", out)
	}
	explainAfter(regexp.MustCompile(`mqadmin .*`).FindString(out), "can use -orders on broker-a")
}
