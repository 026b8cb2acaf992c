//go:build system || long

package manual

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

// TestGrowPage promises that the commands in docs/upgrade.md turn one server into a cluster of three, and the cluster into
// one server again. Meanwhile, a real broker and a client continue to work. The test runs the commands exactly as the
// page shows them, on three simulated hosts.
func TestGrowPage(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	p := openPage(t, "membership.md#From one server to three", "ns1", "ns2", "ns3")
	hosts, blocks := p.hosts, p.blocks
	p.runBlock(t, blocks[0]) // the first code block of the page starts a single server
	ns1 := hosts["ns1"].Address + ":9876"
	broker := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "broker-a", NameServers: []string{ns1},
		Properties: []string{"updateNameServerAddrPeriod=5000", "registerNameServerPeriod=10000"}})
	harness.CreateTopic(t, broker, "growing")
	harness.Put(t, ns1, "before", "kept")
	client := goclient.Start(t, "growing", ns1)
	sender := client.StartSender(t, "growing")

	last := len(blocks) - 1 // the last code block of the page shrinks the cluster to one server
	for _, block := range blocks[1:last] {
		p.runBlock(t, block)
	}
	for _, host := range hosts {
		harness.Eventually(t, 30*time.Second, "the data on "+host.Name, func() error {
			if a := harness.Query(t, host.Address+":9876", rocketmq.GetKV(harness.Namespace, "before")); a.Fields["value"] != "kept" {
				return fmt.Errorf("%+v", a)
			}
			return nil
		})
	}
	setBrokerList(t, hosts, harness.PageBlocks(t, "membership.md#Give brokers a new list", "mqadmin")[0].Text)
	for _, host := range hosts {
		if err := broker.AwaitRegistered(harness.Context(t, time.Minute), host.Address+":9876"); err != nil {
			t.Error(err)
		}
	}

	out := p.runBlock(t, blocks[last])
	harness.CheckWords(t, out, "removed ns3", "removed ns2", "Serving", "broker-a")
	for _, name := range []string{"ns2", "ns3"} {
		hosts[name].AwaitExit(t)
	}
	sender.Check(t, "the client", client)
}

// setBrokerList runs the mqadmin command in docs/upgrade.md that gives the brokers a new list of name servers. mqadmin
// runs outside the simulated hosts and cannot resolve their names. Therefore, setBrokerList replaces the names in the
// command by IP addresses.
func setBrokerList(t *testing.T, hosts map[string]*harness.Host, command string) {
	t.Helper()
	for name, host := range hosts {
		command = strings.ReplaceAll(command, name+":", host.Address+":")
	}
	out := harness.MQAdmin(t, rocketmq.Default, strings.Fields(strings.ReplaceAll(command, "'", ""))[1:]...)
	harness.CheckWords(t, out, "update broker config success")
}
