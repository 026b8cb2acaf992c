//go:build system || long

package clients

import (
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

// TestBrokersAndClients promises that brokers, mqadmin and clients can use any of three peers as their name server. The
// subtests share a cluster and three brokers. The last subtest kills the leader.
func TestBrokersAndClients(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default, rocketmq.V550, rocketmq.V497)
	c := harness.StartCluster(t)
	addrs := c.Clients()
	brokers := harness.StartBrokers(t, // fleets mix releases
		rocketmq.BrokerConfig{Name: "only-peer-2", NameServers: addrs[1:2], Version: rocketmq.V550},
		rocketmq.BrokerConfig{Name: "all-peers", NameServers: addrs},
		rocketmq.BrokerConfig{Name: "old", NameServers: addrs[1:2], Version: rocketmq.V497},
	)
	for _, b := range brokers {
		if err := b.AwaitRegistered(harness.Context(t, 30*time.Second), addrs...); err != nil {
			t.Fatal(err)
		}
	}
	// These are the releases of mqadmin. The harness runs the default one much faster than the others.
	versions := []rocketmq.Version{harness.ShortOrLong(rocketmq.Default, rocketmq.V550), rocketmq.Default, rocketmq.V497}
	for i, b := range brokers {
		t.Run(b.Name, func(t *testing.T) { useBroker(t, c, b, versions[i]) })
	}
	t.Run("same answers", func(t *testing.T) {
		var topics []string
		for _, b := range brokers {
			topics = append(topics, harness.TopicOf(b))
		}
		harness.SameResponses(t, addrs, append(topics, "TBW102", "DefaultCluster"))
	})
	t.Run("leader killed", func(t *testing.T) { leaderKilled(t, c, brokers[1]) })
}

// useBroker creates a topic at a broker. It sends the mqadmin command to the second peer, and checks that the other
// peers have the route of the topic. Then a client that uses the third peer sends and consumes messages.
func useBroker(t *testing.T, c *harness.Cluster, b *rocketmq.Broker, v rocketmq.Version) {
	topic := harness.TopicOf(b)
	harness.MQAdmin(t, v, "updateTopic", "-n", c.Nodes[1].Client, "-b", b.Addr, "-t", topic, "-r", "4", "-w", "4")
	for _, n := range []*harness.Node{c.Nodes[0], c.Nodes[2]} {
		harness.Eventually(t, time.Second, "route at "+n.ID, func() error {
			return harness.Contains(harness.Query(t, n.Client, rocketmq.RouteOf(topic)).Body, b.Addr)
		})
	}
	var commands [][]string
	for _, addr := range []string{c.Nodes[0].Client, c.Nodes[2].Client} {
		commands = append(commands, []string{"topicRoute", "-n", addr, "-t", topic})
	}
	for i, out := range harness.MQAdmins(t, v, commands...) {
		if err := harness.Contains([]byte(out), b.Addr); err != nil {
			t.Errorf("mqadmin %v: %v", commands[i], err)
		}
	}

	m := goclient.Start(t, topic, c.Nodes[2].Client)
	m.AwaitConsumed(t, m.SendMany(t, topic, 1000))
}

// TestSingleServer promises that a broker and mqadmin can use a single server as their name server. When the server has
// started, it prints the same line as the Apache name server.
func TestSingleServer(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	n := harness.StartNode(t, "n1")
	want := "The Name Server boot success. serializeType=JSON, address " + n.Client + "\n"
	harness.CheckWords(t, n.Process().Stdout(), want)
	b := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "broker-a", NameServers: []string{n.Client}})
	harness.CheckWords(t, harness.MQAdmin(t, rocketmq.Default, "clusterList", "-n", n.Client), "broker-a", b.Addr)
	b.Stop()
	harness.Eventually(t, 5*time.Second, "a stopped broker is removed", func() error {
		return harness.Lacks(harness.Query(t, n.Client, rocketmq.ClusterInfo()).Body, b.Addr)
	})
}
