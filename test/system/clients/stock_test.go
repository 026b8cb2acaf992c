//go:build system || long

package clients

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// splitSize is the largest number of topics that the tested broker sends in one registration.
const splitSize = 3

// TestLikeTheStockServer promises that mqadmin and brokers get the same responses from a cluster of this name server as
// from the Apache name server. The brokers register at both. The subtests share all servers and brokers.
//
// Known fault (apache/rocketmq#11073): a broker gets wrong members of its own group.
func TestLikeTheStockServer(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	s, err := rocketmq.StartStock(harness.Context(t, 2*time.Minute), rocketmq.StockConfig{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Kill)
	c := harness.StartCluster(t)
	all := append(c.Clients(), s.Addr)
	b := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "split", NameServers: all, Properties: []string{
		"enableSplitRegistration=true", fmt.Sprintf("splitRegistrationSize=%d", splitSize),
		"timerWheelEnable=true", // broker setting without which the broker cannot delete topics
		"authenticationMetadataProvider=org.apache.rocketmq.auth.authentication.provider.LocalAuthenticationMetadataProvider",
		"authorizationMetadataProvider=org.apache.rocketmq.auth.authorization.provider.LocalAuthorizationMetadataProvider",
	}})
	t.Run("split registration", func(t *testing.T) { splitRegistration(t, all, b) })
	t.Run("tools", func(t *testing.T) { compareTools(t, s, c, b) })
	t.Run("acting master", func(t *testing.T) { actingMaster(t, s, c) })
}

// splitRegistration promises that all peers show the same topics as the Apache name server if a broker sends its topics
// in several registrations. This includes a topic that was created later. The last of addrs is the address of the
// Apache name server.
func splitRegistration(t *testing.T, addrs []string, b *rocketmq.Broker) {
	harness.CreateTopic(t, b, harness.TopicOf(b))
	for _, addr := range addrs {
		harness.Eventually(t, 15*time.Second, "topics at "+addr, func() error {
			ours, stock := harness.Topics(t, addr), harness.Topics(t, addrs[len(addrs)-1])
			if diff := cmp.Diff(stock, ours); diff != "" {
				return fmt.Errorf("(-stock +ours):\n%s", diff)
			}
			if len(ours) <= splitSize {
				return fmt.Errorf("only %d topics, which fit into one registration", len(ours))
			}
			return harness.Contains([]byte(fmt.Sprint(ours)), harness.TopicOf(b))
		})
	}
}
