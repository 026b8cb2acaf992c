//go:build system || long

package operations

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

func TestCommentInBrokerAddress(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartCluster(t).Nodes[0]
	b := rocketmq.Registration{Cluster: "c", Broker: "b", Addr: "239.9.0.1 # public:10911",
		Topics: []string{"orders", "payments"}, Counter: 1}
	harness.MustCall(t, harness.Dial(t, n.Client), b.Frame())
	harness.Eventually(t, time.Minute, "the finding", func() error {
		if found := describeFindings(findings(t, n)); !slices.Contains(found, "invalid-address b") {
			return fmt.Errorf("found %v", found)
		}
		return nil
	})
	harness.CheckWords(t, harness.MustCommand(t, n, "topic", "explain", "orders"),
		"Producers cannot send to orders", b.Addr, "contains a comment")
	harness.CheckWords(t, harness.MustCommand(t, n, "broker", "explain", "b"), "contains a comment")
}
