//go:build system || long

package clients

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

// TestCopiedBroker promises that the topics that a real broker has inherited with the topics.json of a retired one are not
// shown as the user's, and that user topics with the same settings are.
func TestCopiedBroker(t *testing.T) {
	t.Parallel()
	for _, version := range []rocketmq.Version{rocketmq.Default, rocketmq.V497} {
		t.Run(string(version), func(t *testing.T) {
			harness.ParallelJVMs(t)
			harness.NeedJava(t, version)
			n, dir := harness.StartNode(t, "n1"), t.TempDir()
			start := func(cluster, name string) *rocketmq.Broker {
				b, err := rocketmq.StartBroker(harness.Context(t, 3*time.Minute), rocketmq.BrokerConfig{Version: version,
					Cluster: cluster, Name: name, Dir: filepath.Join(dir, name), NameServers: []string{n.Client},
					Topics: []string{"PAY_REPLY_TOPIC"}})
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(b.Kill)
				if err := b.AwaitRegistered(harness.Context(t, time.Minute), n.Client); err != nil {
					t.Fatal(err)
				}
				return b
			}
			original := start("Old", "orig")
			harness.MQAdmin(t, version, strings.Fields("updateTopic -t one -r 1 -w 1 -p 7 -c Old -n "+n.Client)...)
			original.Stop()
			const config = "store/config"
			if err := os.CopyFS(filepath.Join(dir, "copy", config), os.DirFS(filepath.Join(dir, "orig", config))); err != nil {
				t.Fatal(err)
			}
			copied := start("New", "copy")
			harness.CheckWords(t, harness.MustCommand(t, n, "topic", "list"), "\nOld\n", "\norig\n")
			if got := harness.MustCommand(t, n, "topic", "list", "--hide-system"); got != "PAY_REPLY_TOPIC\none\n" {
				t.Errorf("user topics:\n%s", got)
			}
			copied.Kill()
			harness.Eventually(t, time.Minute, "doctor names only the user's topics", func() error {
				if _, out, _ := harness.Command(t, n, "doctor"); !strings.Contains(out, "topics PAY_REPLY_TOPIC and one.") {
					return fmt.Errorf("it prints: %s", out)
				}
				return nil
			})
		})
	}
}
