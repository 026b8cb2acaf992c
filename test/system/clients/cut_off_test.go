//go:build long

package clients

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

// TestProducersLeaveAPeerThatIsCutOff promises that Java producers which send only to a known topic leave a peer that has
// no leader: they use the new address of a broker within 70 s of the cut. If no peer has a leader, no message fails.
//
// In the short form, the producers refresh their routes every 2 s instead of every 30 s.
func TestProducersLeaveAPeerThatIsCutOff(t *testing.T) {
	harness.ParallelJVMs(t)
	versions := []rocketmq.Version{rocketmq.V497, rocketmq.V550, rocketmq.Default} // fleets mix releases
	harness.NeedJava(t, versions...)
	const topic = "known"
	c, network := harness.StartNetworkCluster(t)
	config := rocketmq.BrokerConfig{Name: "moving", NameServers: c.Clients(), Topics: []string{topic}}
	old := harness.StartBroker(t, config)
	senders := startSenders(t, c, topic, versions)

	if err := network.Isolate(0); err != nil {
		t.Fatal(err)
	}
	cut := time.Now()
	old.Kill()
	config.NameServers = c.Clients(c.Nodes[0])
	harness.StartBroker(t, config)
	t.Logf("the broker has a new address %v after the cut", harness.Since(cut))
	var sending sync.WaitGroup
	for v, s := range senders {
		sending.Go(func() {
			if err := s.SendTo(harness.Context(t, time.Until(cut.Add(70*time.Second))), topic); err != nil {
				t.Errorf("producer %s does not use the new address: %v", v, err)
			}
			t.Logf("producer %s: %v after the cut", v, harness.Since(cut))
		})
	}
	if sending.Wait(); t.Failed() {
		return
	}

	if err := network.Heal(); err != nil { // otherwise the first peer would give the old address to clients that come back
		t.Fatal(err)
	}
	harness.AwaitReady(t, c.Nodes...)
	goClient := goclient.Start(t, topic, c.Clients()...)
	goSender := goClient.StartSender(t, topic)
	failedBefore := make(map[rocketmq.Version]int)
	for v, s := range senders {
		failedBefore[v] = s.Failed()
	}
	if err := network.CutAll([]int{0, 1, 2}, []int{0, 1, 2}); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, time.Minute, "clients are sent on", func() error {
		return harness.Contains([]byte(harness.Log(t, c.Nodes[1])+harness.Log(t, c.Nodes[2])), "closing client connections")
	})
	harness.Sleep(t, harness.ShortOrLong(5*time.Second, 100*time.Second))
	for v, s := range senders {
		if failed := s.Failed() - failedBefore[v]; failed > 0 {
			t.Errorf("producer %s: %d messages failed while no peer had a leader", v, failed)
		}
	}
	goSender.Check(t, "while no peer had a leader", goClient)
	for _, n := range c.Nodes {
		if _, err := harness.Try(t, n.Client, rocketmq.RouteOf(topic)); err != nil {
			t.Errorf("%s: %v", n.ID, err)
		}
	}
}

// startSenders starts a Java producer of each release. All of them know all peers, and use the first one.
func startSenders(t *testing.T, c *harness.Cluster, topic string, versions []rocketmq.Version) map[rocketmq.Version]*rocketmq.JavaSender {
	senders := make(map[rocketmq.Version]*rocketmq.JavaSender)
	for _, v := range versions {
		s, err := v.StartSender(harness.Context(t, 2*time.Minute), t.TempDir(), topic, "-Dsteady.first="+c.Nodes[0].Client,
			"-Drocketmq.namesrv.addr="+strings.Join(c.Clients(), ";"), fmt.Sprint("-Dsteady.poll=", harness.ShortOrLong(2000, 30_000)))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Kill)
		senders[v] = s
	}
	return senders
}
