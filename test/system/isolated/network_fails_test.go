//go:build long

package isolated

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestWholeNetworkFails promises that no live broker is removed after the network has failed for 20 s, just before its
// registration was due. Each peer shares its host with a broker, which it still hears. To all peers, the fourth broker
// therefore looks like a dead machine.
func TestWholeNetworkFails(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c, network := harness.StartNetworkCluster(t)
	remote, err := network.AddHost()
	if err != nil {
		t.Fatal(err)
	}
	hosts := []int{0, 1, 2, remote}
	var configs []rocketmq.BrokerConfig
	for _, i := range hosts {
		configs = append(configs, rocketmq.BrokerConfig{Name: fmt.Sprint("broker-", i), NameServers: c.Clients(), Topics: []string{sentTopic},
			Dir: t.TempDir(), Host: network.Host(i).IP, Netns: network.Host(i).Netns})
	}
	var brokers []rocketmq.Registration
	for _, b := range harness.StartBrokers(t, configs...) {
		brokers = append(brokers, rocketmq.Registration{Broker: b.Name, Addr: b.Addr, Topics: []string{sentTopic}})
	}
	harness.Sleep(t, time.Minute) // the peers learn the rhythm of the brokers
	awaitRegistration(t, configs[remote].Dir)
	harness.Sleep(t, 27*time.Second) // the next registration is due in 3 s

	cut := time.Now()
	if err := network.CutAll(hosts, hosts); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Nodes {
		awaitIsolated(t, n)
	}
	harness.Sleep(t, time.Until(cut.Add(20*time.Second)))
	for _, n := range c.Nodes {
		if harness.Metric(t, n, "namesrv_broker_questions_total") == 0 {
			t.Errorf("%s has missed no registration, so the outage proves nothing", n.ID)
		}
	}
	if err := network.Heal(); err != nil {
		t.Fatal(err)
	}
	healed := time.Now()
	harness.AwaitReady(t, c.Nodes...)
	t.Logf("all peers are ready %v after the outage", harness.Since(healed))
	harness.Sleep(t, time.Second) // until then, a peer may answer as it did while it was isolated
	check := harness.WatchBrokers(t, brokers, c.Clients()...)
	harness.Sleep(t, 45*time.Second) // more than the 40 s in which a dead machine is removed
	check()
	checkNoBrokerEvents(t, c.Nodes[0], cut)
}

// awaitRegistration waits until the log of the real broker in dir shows a further registration.
func awaitRegistration(t *testing.T, dir string) {
	t.Helper()
	count := func() int {
		log, err := os.ReadFile(filepath.Join(dir, "logs", "rocketmqlogs", "broker.log"))
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Count(log, []byte("Registering current broker to name server completed"))
	}
	before := count()
	harness.Eventually(t, time.Minute, "the next registration", func() error {
		if count() == before {
			return errors.New("the log of the broker shows none")
		}
		return nil
	})
}

// checkNoBrokerEvents fails the test if the history shows a change of a broker, such as a removal, since the given time.
func checkNoBrokerEvents(t *testing.T, n *harness.Node, since time.Time) {
	t.Helper()
	client, err := n.AdminClient()
	if err != nil {
		t.Fatal(err)
	}
	history, err := client.Events(harness.Context(t, 10*time.Second), api.EventFilter{Since: since, Kind: "broker"})
	if err != nil {
		t.Fatal(err)
	}
	for _, event := range history.Events {
		t.Errorf("the history shows %+v", event)
	}
}
