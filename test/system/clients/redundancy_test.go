//go:build long

package clients

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestDeadGroupMembers kills a slave and a DLedger member. After two minutes, doctor names both, until the slave is
// dismissed with the printed command. When the DLedger group loses its majority, doctor advises restoring it.
func TestDeadGroupMembers(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t)
	addrs := c.Clients()
	slave := harness.StartBrokers(t, rocketmq.BrokerConfig{Name: "pair", NameServers: addrs},
		rocketmq.BrokerConfig{Name: "pair", ID: 1, NameServers: addrs, Properties: []string{"brokerRole=SLAVE"}})[1]
	members := startDLedgerGroup(t, addrs)
	first := awaitDLedgerRoles(t, addrs, members)
	awaitDoctor := func(lacks string, texts ...string) {
		t.Helper()
		harness.Eventually(t, 4*time.Minute, fmt.Sprintf("a report with %q, and without %q", texts, lacks), func() error {
			_, out, stderr := harness.Command(t, c.Nodes[0], "doctor")
			out = strings.Join(strings.Fields(out), " ")
			isMissing := func(text string) bool { return !strings.Contains(out, text) }
			if strings.Contains(out, lacks) || slices.ContainsFunc(texts, isMissing) {
				return fmt.Errorf("doctor printed: %s%s", out, stderr)
			}
			t.Log(out)
			return nil
		})
	}

	slave.Kill()
	first.Kill()
	members = slices.DeleteFunc(members, func(b *rocketmq.Broker) bool { return b == first })
	second := awaitDLedgerRoles(t, addrs, members)
	dismiss := "broker evict --broker pair " + slave.Addr
	awaitDoctor("no master", "pair has lost its member at "+slave.Addr, dismiss,
		"dledger has lost its member at "+first.Addr)

	if code, out, stderr := harness.Command(t, c.Nodes[1], strings.Fields(dismiss)...); code != 0 {
		t.Fatalf("%s: %s%s", dismiss, out, stderr)
	}
	second.Kill()
	awaitDoctor("pair has lost", "dledger has no master", first.Addr, second.Addr, "majority of its members")
}
