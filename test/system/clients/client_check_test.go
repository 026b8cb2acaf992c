//go:build system || long

package clients

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// clientCheck runs "namesrv client check", and demands an exit code and some words.
func clientCheck(t *testing.T, servers []string, args string, code int, words ...string) string {
	t.Helper()
	command := append([]string{"client", "check", "-n", strings.Join(servers, ";")}, strings.Fields(args)...)
	got, out, stderr := harness.Run(t, command...)
	t.Logf("client check %s\n%s%s", args, out, stderr)
	if got != code {
		t.Errorf("exit code %d, want %d", got, code)
	}
	harness.CheckWords(t, out, words...)
	return out
}

// runRemedy runs the mqadmin command that a check has printed on a line of its own.
func runRemedy(t *testing.T, out string) {
	t.Helper()
	_, command, _ := strings.Cut(out, "  mqadmin ")
	command, _, _ = strings.Cut(command, " #")
	harness.MQAdmin(t, rocketmq.Default, strings.Fields(strings.ReplaceAll(command, "'", ""))...)
}

// TestClientCheck has an old broker, one with an ACL, and one whose address clients cannot reach. They register with
// our cluster and with the Apache NameServer, and the results must be the same.
func TestClientCheck(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default, rocketmq.V497)
	harness.ParallelJVMs(t)
	c := harness.StartCluster(t)
	stock, err := rocketmq.StartStock(harness.Context(t, 2*time.Minute), rocketmq.StockConfig{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stock.Kill)
	ours, apache := c.Clients(), []string{stock.Addr}
	both := append(c.Clients(), stock.Addr)
	old := harness.StartBrokers(t,
		rocketmq.BrokerConfig{Name: "old", Version: rocketmq.V497, NameServers: both, Topics: []string{"orders"}},
		rocketmq.BrokerConfig{Name: "guarded", CheckKeys: true, NameServers: both, Topics: []string{"payments"}},
	)[0]
	keys := harness.WriteFile(t, "access.keys", rocketmq.BrokerKey.Name+" "+rocketmq.BrokerKey.Secret+"\n")
	for _, servers := range [][]string{ours, apache, both} {
		clientCheck(t, servers, "orders --tls", 0, "is that broker", old.Addr+" has orders")
		clientCheck(t, servers, "payments", 0, "skipped  cannot identify master guarded", "skipped  cannot ask")
		signed := clientCheck(t, servers, "--access-key brokers --access-keys-file "+keys+" orders payments", 0, "has payments")
		if strings.Contains(signed, "skipped") {
			t.Error("checks were skipped despite the key")
		}
		clientCheck(t, servers, "typo", 1, "typo has no route")
	}

	for options, cause := range map[string]string{"-r 4 -w 8": "only 4 read queues", "-p 2": "write-only"} {
		harness.MQAdmin(t, rocketmq.Default, strings.Fields("updateTopic -t orders -n "+ours[0]+" -b "+old.Addr+" "+options)...)
		harness.CheckWords(t, harness.MustCommand(t, c.Nodes[0], "topic", "explain", "orders"), cause)
		if _, found, _ := harness.Command(t, c.Nodes[0], "doctor"); strings.Contains(found, cause) {
			t.Errorf("doctor reports what may be intended:\n%s", found)
		}
		runRemedy(t, clientCheck(t, both, "orders", 1, cause))
		clientCheck(t, both, "orders", 0)
	}

	// The old broker is routed with a topic that it does not have.
	for _, server := range []string{ours[0], stock.Addr} {
		claim := rocketmq.Registration{Cluster: "DefaultCluster", Broker: "old", Addr: old.Addr, Topics: []string{"absent", "x"}}
		harness.MustCall(t, harness.Dial(t, server), claim.Frame())
		clientCheck(t, []string{server}, "absent", 1, "does not have absent")
	}

	inner := harness.Registrations("inner", 1, 2*time.Minute)[0]
	harness.MustCall(t, harness.Dial(t, ours[0]), inner.Frame())
	clientCheck(t, ours, "", 1, inner.Addr+" cannot be reached", "brokerIP1", "views")
	clientCheck(t, both, "", 1, "disagree about broker "+inner.Broker)
}

// TestSlaveIsElectedWithoutATopic kills a master before its slave has copied a new topic. Ordinary failovers follow,
// which must cause no report.
func TestSlaveIsElectedWithoutATopic(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	harness.ParallelJVMs(t)
	c := harness.StartCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))
	group := harness.StartBrokerGroup(t, 2, c.Clients(), c.Clients())
	master, slave := group.Pair(t)
	for _, topic := range []string{"kept", "kept-too"} {
		harness.CreateTopic(t, master, topic)
		harness.Eventually(t, time.Minute, "the slave has "+topic, func() error {
			return rocketmq.KnowsTopic(t.Context(), slave.Addr, topic)
		})
	}
	signal := func(b *rocketmq.Broker, sig syscall.Signal) {
		if err := b.Signal(sig); err != nil {
			t.Fatal(err)
		}
	}
	signal(slave, syscall.SIGSTOP)
	harness.CreateTopic(t, master, "uncopied")
	master.Kill()
	signal(slave, syscall.SIGCONT)
	group.AwaitMessageAt(t, slave, time.Now())

	restore := "namesrv topic restore " + group.Name() + "\n"
	harness.Eventually(t, 2*time.Minute, "a finding", func() error {
		_, out, _ := harness.Command(t, c.Nodes[0], "doctor")
		return harness.Contains([]byte(out), restore)
	})
	harness.CheckWords(t, harness.MustCommand(t, c.Nodes[1], "topic", "explain", "uncopied"), restore)
	clientCheck(t, c.Clients(), "kept uncopied", 1, "has kept", "does not have uncopied", restore)
	harness.CheckWords(t, harness.MustCommand(t, c.Nodes[2], "topic", "restore", group.Name()), "created 1 topic")
	clientCheck(t, c.Clients(), "uncopied", 0)
	if err := rocketmq.ErrorOf(harness.Try(t, slave.Addr, rocketmq.SendMessage("uncopied", "hello"))); err != nil {
		t.Errorf("a send after the restore: %v", err)
	}

	for failover := range harness.ShortOrLong(0, 10) {
		if failover == 0 {
			group.Restart(t, master, c.Clients()...)
		}
		_, slave := group.Pair(t)
		harness.Eventually(t, time.Minute, "the slave has all topics", func() error {
			return rocketmq.KnowsTopic(t.Context(), slave.Addr, "uncopied")
		})
		group.Lose(t, fmt.Sprint("killed, failover ", failover+1), syscall.SIGKILL, c.Clients()...)
		clientCheck(t, c.Clients(), "kept uncopied", 0)
		harness.CheckWords(t, harness.MustCommand(t, c.Nodes[0], "doctor"), "no problems found")
	}
	if events := harness.MustCommand(t, c.Nodes[0], "events"); strings.Count(events, "the new master of") != 1 {
		t.Errorf("want one event about missing topics:\n%s", events)
	}
}
