//go:build long

package operations

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

// migration contains what the test of docs/migrate.md needs: Apache name servers, brokers that use them, and the
// cluster that replaces the name servers.
type migration struct {
	stock   []*rocketmq.Stock
	kvFiles []string // paths of kvConfig.json, in which each Apache name server stores its key-value entries
	brokers []*rocketmq.Broker
	configs []string // paths of the brokers' configuration files
	cluster *harness.Cluster
}

// orderConfig is a typical key-value entry of a name server: the numbers of queues of an ordered topic at two brokers.
const orderConfig = "broker-a:8;broker-b:8"

// startStockServers starts two Apache name servers, which both store a key-value entry, and two brokers that use them.
func startStockServers(t *testing.T) *migration {
	t.Helper()
	g := &migration{}
	for range 2 {
		dir := t.TempDir()
		s, err := rocketmq.StartStock(harness.Context(t, 2*time.Minute), rocketmq.StockConfig{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Kill)
		if _, err := harness.Try(t, s.Addr, rocketmq.PutKV("ORDER_TOPIC_CONFIG", "ordered", orderConfig)); err != nil {
			t.Fatal(err)
		}
		g.stock, g.kvFiles = append(g.stock, s), append(g.kvFiles, filepath.Join(dir, "namesrv", "kvConfig.json"))
	}
	var configs []rocketmq.BrokerConfig
	for _, name := range []string{"broker-a", "broker-b"} {
		config := rocketmq.BrokerConfig{Name: name, NameServers: g.stockAddrs(), Dir: t.TempDir()}
		if !harness.Long() { // save time: by default, a broker reads its list of name servers every two minutes, and registers every 30 s
			config.Properties = []string{"updateNameServerAddrPeriod=5000", "registerNameServerPeriod=10000"}
		}
		configs = append(configs, config)
		g.configs = append(g.configs, filepath.Join(config.Dir, "broker.properties"))
	}
	g.brokers = harness.StartBrokers(t, configs...)
	return g
}

func (g *migration) stockAddrs() (addrs []string) {
	for _, s := range g.stock {
		addrs = append(addrs, s.Addr)
	}
	return addrs
}

// setNameServers gives all running brokers a new list of name servers. It finds the brokers at the server via.
func (g *migration) setNameServers(t *testing.T, via string, addrs ...string) {
	t.Helper()
	out := harness.MQAdmin(t, rocketmq.Default, "updateBrokerConfig", "-n", via, "-c", "DefaultCluster", "-a", "true",
		"-k", "namesrvAddr", "-v", strings.Join(addrs, ";"))
	if n := strings.Count(out, "update broker config success"); n != len(g.brokers) {
		t.Fatalf("%d of %d brokers were changed:\n%s", n, len(g.brokers), out)
	}
	for _, file := range g.configs { // each broker must save the new list of name servers for its next start
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if err := harness.Contains([]byte(strings.ReplaceAll(string(text), `\:`, ":")), "namesrvAddr="+strings.Join(addrs, ";")+"\n"); err != nil {
			t.Error(err)
		}
	}
}

// awaitSame waits until each peer lists all brokers, and the same topics as an Apache name server.
func (g *migration) awaitSame(t *testing.T, limit time.Duration) {
	t.Helper()
	for _, n := range g.cluster.Nodes {
		harness.Eventually(t, limit, "all brokers and topics at "+n.ID, func() error {
			var brokers []struct {
				Address string `json:"address"`
			}
			if err := json.Unmarshal([]byte(harness.MustCommand(t, n, "broker", "list", "-o", "json")), &brokers); err != nil {
				return err
			}
			if len(brokers) != len(g.brokers) {
				return fmt.Errorf("%d brokers: %v", len(brokers), brokers)
			}
			if diff := cmp.Diff(harness.Topics(t, g.stock[0].Addr), harness.Topics(t, n.Client)); diff != "" {
				return fmt.Errorf("topics (-stock +ours):\n%s", diff)
			}
			return nil
		})
	}
}

// compareTopicLists checks that "mqadmin topicList" prints the same topics for the Apache name servers and for the
// cluster. It ignores lines with spaces, because these are log messages of mqadmin.
func (g *migration) compareTopicLists(t *testing.T) {
	t.Helper()
	var commands, lists [][]string
	for _, addrs := range [][]string{g.stockAddrs(), g.cluster.Clients()} {
		commands = append(commands, []string{"topicList", "-n", strings.Join(addrs, ";")})
	}
	for _, out := range harness.MQAdmins(t, rocketmq.Default, commands...) {
		lines := strings.Split(out, "\n")
		lines = slices.DeleteFunc(lines, func(l string) bool { return l == "" || strings.Contains(l, " ") })
		slices.Sort(lines)
		lists = append(lists, lines)
	}
	if !slices.Contains(lists[0], "moving") {
		t.Errorf("mqadmin does not list the topic: %q", lists[0])
	}
	if diff := cmp.Diff(lists[0], lists[1]); diff != "" {
		t.Errorf("mqadmin topicList (-stock +ours):\n%s", diff)
	}
}

// importKV checks that both Apache name servers have the same key-value entries, and imports the entries into the
// cluster.
func (g *migration) importKV(t *testing.T) {
	t.Helper()
	var texts [][]byte
	for _, file := range g.kvFiles {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, text)
	}
	if diff := cmp.Diff(string(texts[0]), string(texts[1])); diff != "" {
		t.Errorf("the stock servers have different keys:\n%s", diff)
	}
	t.Log(strings.TrimSpace(harness.MustCommand(t, g.cluster.Nodes[1], "kv", "import", g.kvFiles[0])))
	for _, n := range g.cluster.Nodes {
		if response := harness.Query(t, n.Client, rocketmq.GetKV("ORDER_TOPIC_CONFIG", "ordered")); response.Fields["value"] != orderConfig {
			t.Errorf("%s answers %+v", n.ID, response)
		}
	}
}

// TestMigration promises that the steps in docs/migrate.md replace two Apache name servers by a cluster while brokers
// and clients run, that they can be rolled back, and that every message can be sent.
func TestMigration(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	g := startStockServers(t)
	for _, b := range g.brokers {
		harness.CreateTopic(t, b, "moving")
	}
	before := goclient.Start(t, "moving", g.stockAddrs()...)
	first := before.StartSender(t, "moving")

	g.cluster = harness.StartCluster(t) // step 1 of docs/migrate.md
	ours := g.cluster.Clients()
	g.importKV(t)

	began := time.Now() // step 2 of docs/migrate.md
	g.setNameServers(t, g.stock[0].Addr, append(g.stockAddrs(), ours...)...)
	g.awaitSame(t, 4*time.Minute)
	g.compareTopicLists(t)
	g.awaitClientCheck(t)
	t.Logf("the cluster had all brokers and topics after %v", time.Since(began).Round(time.Second))

	after := goclient.Start(t, "moving", ours...) // step 3 of docs/migrate.md
	second := after.StartSender(t, "moving")
	first.Check(t, "a client of the stock servers", before, after)
	if err := before.Producer.Shutdown(); err != nil {
		t.Error(err)
	}
	if err := before.Consumer.Shutdown(); err != nil {
		t.Error(err)
	}

	g.setNameServers(t, ours[0], ours...) // step 4 of docs/migrate.md
	for _, s := range g.stock {           // step 5 of docs/migrate.md
		s.Stop()
	}
	routes := harness.StartRoutePoller(t, "moving", g.brokers[0].Addr, true, ours...)
	for _, b := range g.brokers {
		harness.CreateTopic(t, b, "new-topic")
	}
	if err := after.Send(t.Context(), "new-topic", "first"); err != nil {
		t.Errorf("a message to a new topic: %v", err)
	}
	// The Apache name servers have stopped. Continue to send messages until each broker has registered at the cluster
	// again. In the long form of the test, also continue until the clients have requested their routes again.
	harness.Sleep(t, harness.ShortOrLong(12*time.Second, 90*time.Second))
	routes.Check(t, "without the stock servers")

	g.prepareRollback(t)
	back := goclient.Start(t, "moving", g.stockAddrs()...)
	third := back.StartSender(t, "moving")
	second.Check(t, "a client of the cluster", after, back)
	g.setNameServers(t, ours[0], g.stockAddrs()...)
	third.Check(t, "a client after the rollback", after, back)
}

// awaitClientCheck waits until the old and the new servers return the same route.
func (g *migration) awaitClientCheck(t *testing.T) {
	t.Helper()
	harness.Eventually(t, 4*time.Minute, "client check", func() error { return g.clientCheck(t) })
}

func (g *migration) clientCheck(t *testing.T) error {
	all := strings.Join(append(g.stockAddrs(), g.cluster.Clients()...), ";")
	out, err := exec.CommandContext(t.Context(), harness.Binary(t), "client", "check", "-n", all, "moving").CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// prepareRollback does the steps of "Roll back" that come before the clients move. Since the migration, a KV entry has
// changed and a broker was drained.
func (g *migration) prepareRollback(t *testing.T) {
	t.Helper()
	peer, old := g.cluster.Nodes[0], strings.Join(g.stockAddrs(), ";")
	harness.MustCommand(t, peer, "kv", "put", "ORDER_TOPIC_CONFIG", "ordered", "broker-a:8", "--yes")
	harness.MustCommand(t, peer, "broker", "drain", "broker-b", "--yes")
	for i, s := range g.stock {
		harness.MustCommand(t, peer, "kv", "export", g.kvFiles[i])
		if err := s.Start(harness.Context(t, 2*time.Minute)); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Kill)
		if order := harness.Query(t, s.Addr, rocketmq.GetKV("ORDER_TOPIC_CONFIG", "ordered")); order.Fields["value"] != "broker-a:8" {
			t.Errorf("an old server has the entry %+v", order)
		}
	}
	if g.clientCheck(t) == nil {
		t.Error("client check accepts servers without brokers")
	}
	g.setNameServers(t, peer.Client, append(g.stockAddrs(), g.cluster.Clients()...)...)
	g.awaitSame(t, 4*time.Minute)
	if err := g.clientCheck(t); err == nil {
		t.Error("client check misses the drain")
	} else {
		t.Log(err)
	}
	harness.MQAdmin(t, rocketmq.Default, "wipeWritePerm", "-n", old, "-b", "broker-b")
	g.awaitClientCheck(t)
}
