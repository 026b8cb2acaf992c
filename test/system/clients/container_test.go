//go:build long

package clients

import (
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestBrokerContainer promises that a RocketMQ broker container, a process with several brokers, can use the cluster.
// Its two brokers share one connection to each peer. One of them can be removed and added again without affecting the
// other. When the process is killed, the peers remove both.
func TestBrokerContainer(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedProxy(t)
	addrs := harness.StartCluster(t).Clients()
	c, err := rocketmq.StartContainer(harness.Context(t, 2*time.Minute), t.TempDir(), addrs,
		rocketmq.BrokerConfig{Name: "first", Cluster: "contained"}, rocketmq.BrokerConfig{Name: "second", Cluster: "contained"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Kill)
	first, second := c.Brokers[0], c.Brokers[1]
	for _, b := range c.Brokers {
		if err := b.AwaitRegistered(harness.Context(t, 30*time.Second), addrs...); err != nil {
			t.Fatalf("%v\n%s", err, c.Output())
		}
	}
	// await waits until every peer lists exactly the given brokers of the container.
	await := func(what string, d time.Duration, want ...*rocketmq.Broker) {
		t.Helper()
		for _, addr := range addrs {
			harness.Eventually(t, d, what+", at "+addr, func() error {
				body := harness.Query(t, addr, rocketmq.ClusterInfo()).Body
				for _, b := range c.Brokers {
					check := harness.Lacks
					if slices.Contains(want, b) {
						check = harness.Contains
					}
					if err := check(body, `"`+b.Addr+`"`); err != nil {
						return err
					}
				}
				return nil
			})
		}
	}
	await("both brokers", time.Second, first, second)
	if err := c.Remove(harness.Context(t, time.Minute), 0); err != nil {
		t.Fatalf("%v\n%s", err, c.Output())
	}
	await("the first one removed", 5*time.Second, second)
	if err := c.Add(harness.Context(t, time.Minute), 0); err != nil {
		t.Fatalf("%v\n%s", err, c.Output())
	}
	await("the first one added again", 30*time.Second, first, second)
	c.Kill()
	killed := time.Now()
	await("the container killed", 90*time.Second)
	t.Logf("all peers had removed both brokers %v after the kill", harness.Since(killed))
}
