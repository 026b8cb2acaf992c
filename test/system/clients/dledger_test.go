//go:build long

package clients

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

const (
	dledgerTopic = "replicated"
	readAndWrite = 6 // permission of queues in a route
)

// TestDLedgerGroup promises that the routes follow a group of three brokers that elect their master with DLedger. After
// the master is killed, all peers name the new one, and a running client sends and consumes again. The old master
// returns as a slave, and namesrv doctor finds no problem.
func TestDLedgerGroup(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t)
	addrs := c.Clients()
	brokers := startDLedgerGroup(t, addrs)
	old := awaitDLedgerRoles(t, addrs, brokers)
	client := goclient.Start(t, dledgerTopic, addrs...)
	client.AwaitConsumed(t, client.SendMany(t, dledgerTopic, 100))

	killed := time.Now()
	old.Kill()
	master := awaitDLedgerRoles(t, addrs, slices.DeleteFunc(slices.Clone(brokers), func(b *rocketmq.Broker) bool { return b == old }))
	t.Logf("all peers named the new master %v after the kill, including DLedger's election", harness.Since(killed))
	harness.Eventually(t, 2*time.Minute, "a message to the new master", func() error {
		return client.Send(t.Context(), dledgerTopic, "after the kill")
	})
	t.Logf("the producer, which refreshes its routes every 30 s, sent again %v after the kill", harness.Since(killed))
	client.AwaitConsumed(t, []string{"after the kill"})

	routes := harness.StartRoutePoller(t, dledgerTopic, fmt.Sprintf(`"0":%q`, master.Addr), true, addrs...)
	again, err := old.Restart(harness.Context(t, 6*time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(again.Kill)
	if now := awaitDLedgerRoles(t, addrs, brokers); now != master {
		t.Fatalf("the master is %s after the return of %s, want %s", now.Addr, old.Addr, master.Addr)
	}
	if err := client.Send(t.Context(), dledgerTopic, "after the return"); err != nil {
		t.Fatal(err)
	}
	client.AwaitConsumed(t, []string{"after the return"})
	routes.Check(t, "while the old master returned")
	for _, n := range c.Nodes {
		if _, out, stderr := harness.Command(t, n, "doctor"); out != "no problems found\n" {
			t.Errorf("doctor at %s: %s%s", n.ID, out, stderr)
		}
	}
}

// startDLedgerGroup starts three brokers that replicate their messages with DLedger.
func startDLedgerGroup(t *testing.T, nameServers []string) []*rocketmq.Broker {
	configs := make([]rocketmq.BrokerConfig, 3)
	var members []string
	for i := range configs {
		addr, err := rocketmq.FreeAddr()
		if err != nil {
			t.Fatal(err)
		}
		members = append(members, fmt.Sprintf("n%d-%s", i, addr))
	}
	for i := range configs {
		configs[i] = rocketmq.BrokerConfig{Name: "dledger", NameServers: nameServers, Topics: []string{dledgerTopic}, Properties: []string{
			"enableDLegerCommitLog=true", "dLegerGroup=dledger", "dLegerPeers=" + strings.Join(members, ";"), fmt.Sprint("dLegerSelfId=n", i),
		}}
	}
	return harness.StartBrokers(t, configs...)
}

// awaitDLedgerRoles waits until all peers give the same writable route, which names exactly the given brokers: one as the
// master, and the others as slaves. It returns the master.
func awaitDLedgerRoles(t *testing.T, addrs []string, brokers []*rocketmq.Broker) (master *rocketmq.Broker) {
	t.Helper()
	harness.Eventually(t, 2*time.Minute, fmt.Sprintf("a master among %d brokers in all routes", len(brokers)), func() error {
		response, err := harness.SameResponse(t.Context(), addrs, rocketmq.RouteOf(dledgerTopic))
		if err := rocketmq.ErrorOf(response, err); err != nil {
			return err
		}
		var route struct {
			BrokerDatas []struct{ BrokerAddrs map[int]string }
			QueueDatas  []struct{ Perm int }
		}
		harness.Decode(t, response, &route)
		if perm := route.QueueDatas[0].Perm; perm != readAndWrite {
			return fmt.Errorf("the queues have the permission %d", perm)
		}
		byID := route.BrokerDatas[0].BrokerAddrs
		master = nil
		for _, b := range brokers {
			if !slices.Contains(slices.Collect(maps.Values(byID)), b.Addr) {
				return fmt.Errorf("%s is missing in %v", b.Addr, byID)
			}
			if b.Addr == byID[0] {
				master = b
			}
		}
		if master == nil || len(byID) != len(brokers) || byID[-1] != "" { // a broker without a role has the ID -1
			return fmt.Errorf("brokers by ID: %v", byID)
		}
		return nil
	})
	return master
}
