//go:build system || long

package addresses

import (
	"fmt"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// networkPolicy gives the role broker to all addresses of a harness.Network.
const networkPolicy = `mode: enforce
allow:
  - role: read
  - {role: broker, from: [198.18.0.0/15]}
`

// TestKilledBehindNAT promises that a real broker leaves the routes at once when it is killed, although its source
// address has changed while it was running. The peers still regard the connections from the old address as open.
//
// The test runs alone, because the start of a JVM would distort the times of the other tests.
func TestKilledBehindNAT(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	openAndClosed(t, networkPolicy, func(t *testing.T, flags []string) {
		harness.ParallelJVMs(t)
		c, network := harness.StartNetworkCluster(t, flags...)
		nat := harness.StartNAT(t, network)
		b := harness.StartBroker(t, rocketmq.BrokerConfig{
			Name: "behind-nat", NameServers: c.Clients(), Topics: []string{"orders"}, Host: nat.Host, Netns: nat.Netns,
		})
		registerThrough(t, nat, b, "before")
		nat.ChangeSource(t)
		registerThrough(t, nat, b, "after")
		site{Cluster: c}.awaitRoute(t, "after", b.Addr)

		began := time.Now()
		b.Kill()
		awaitGone(t, c, rocketmq.Registration{Broker: b.Name, Addr: b.Addr, Topics: []string{"orders"}}, began)
	})
}

// registerThrough makes a broker register at every peer from the present source address, by creating topics. The last
// of them has the given name.
func registerThrough(t *testing.T, nat *harness.NAT, b *rocketmq.Broker, topic string) {
	t.Helper()
	attempt := 0
	harness.Eventually(t, time.Minute, "connections from "+nat.Source(), func() error {
		attempt++
		harness.CreateTopic(t, b, fmt.Sprint(topic, "-", attempt))
		return nat.Connected()
	})
	harness.CreateTopic(t, b, topic)
}
