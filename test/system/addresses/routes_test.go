//go:build system || long

package addresses

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// registration returns a master without a controller, whose brokerIP1 is the given host. Nobody listens at its address.
func (s site) registration(t *testing.T, host string) rocketmq.Registration {
	t.Helper()
	port, err := rocketmq.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return rocketmq.Registration{
		Cluster: s.name, Broker: s.name, Addr: fmt.Sprintf("%s:%d", host, port), Counter: 1, Topics: []string{s.name, s.name + "-more"},
	}
}

// podMoves promises that a broker with a fixed brokerIP1 can unregister from its new host, although the connections
// from its old host are still open.
func podMoves(t *testing.T, s site) {
	b := s.registration(t, s.host(1))
	connect(t, s.host(2), s.Nodes...).send(t, b.Frame())
	moved := connect(t, s.host(3), s.Nodes...)
	moved.send(t, b.Frame())
	s.awaitRoute(t, s.name, b.Addr)

	began := time.Now()
	moved.send(t, b.Unregister())
	awaitGone(t, s.Cluster, b, began)
}

// TestPeersSeeDifferentSources promises that a broker can unregister after the peer has stopped that saw it first, and
// that saw another source address than the other peers.
func TestPeersSeeDifferentSources(t *testing.T) {
	harness.NeedLinux(t, "connections from several loopback addresses")
	t.Parallel()
	openAndClosed(t, closedPolicy, func(t *testing.T, flags []string) {
		harness.Parallel(t)
		s := site{Cluster: harness.StartCluster(t, flags...), name: "two-sources"}
		first, others := s.Nodes[0], &harness.Cluster{Nodes: s.Nodes[1:]}
		b := s.registration(t, s.host(1))
		connect(t, s.host(2), first).send(t, b.Frame())
		remaining := connect(t, s.host(3), others.Nodes...)
		remaining.send(t, b.Frame())

		first.Stop()
		harness.Leader(t, others)
		site{Cluster: others}.awaitRoute(t, s.name, b.Addr)
		began := time.Now()
		remaining.send(t, b.Unregister())
		awaitGone(t, others, b, began)
	})
}

// twoNetworkCards promises that a broker can change its topics over another network card than that of its first
// registration.
func twoNetworkCards(t *testing.T, s site) {
	b := s.registration(t, s.host(1))
	connect(t, s.host(1), s.Nodes...).send(t, b.Frame())
	second := connect(t, s.host(2), s.Nodes...)
	second.send(t, b.Frame())

	t.Run("permission", func(t *testing.T) {
		readOnly := rocketmq.RegisterTopic(s.name, b.Broker, 8)
		readOnly.Body = bytes.Replace(readOnly.Body, []byte(`"perm":6`), []byte(`"perm":4`), 1)
		second.send(t, readOnly)
		s.awaitRoute(t, s.name, `"perm":4`)
	})
	t.Run("static topic", func(t *testing.T) {
		static := s.name + "-static"
		b.Topics, b.Static, b.Counter = append(b.Topics, static), map[string]int{static: 7}, 2
		second.send(t, b.Frame())
		s.awaitRoute(t, static, `"epoch":7`)
	})
}

// partSize is the number of topics in one registration of a broker with enableSplitRegistration=true.
const partSize = 800

// slaveRegistersAsMasterInParts promises that all topics keep their routes while a slave takes the place of its dead
// master, although each of its registrations contains only a part of them.
func slaveRegistersAsMasterInParts(t *testing.T, s site) {
	topics := make([]string, 3*partSize)
	for i := range topics {
		topics[i] = fmt.Sprintf("%s-%d", s.name, i)
	}
	master, slave := s.registration(t, s.host(1)), s.registration(t, s.host(2))
	slave.ID = 1
	ofMaster, ofSlave := connect(t, s.host(1), s.Nodes...), connect(t, s.host(2), s.Nodes...)
	parts := slices.Collect(slices.Chunk(topics, partSize))
	for _, master.Topics = range parts {
		ofMaster.send(t, master.Frame())
	}
	for _, slave.Topics = range parts {
		ofSlave.send(t, slave.Frame())
	}
	last := topics[len(topics)-1]
	s.awaitRoute(t, last, routedAs(1, slave.Addr))
	poller := harness.StartRoutePoller(t, last, slave.Addr, true, s.Clients()...)

	ofMaster.close()
	harness.AwaitBrokerGone(t, s.Cluster, master, limit)
	slave.ID, slave.Counter = 0, 2
	for i, part := range parts {
		slave.Topics = part
		ofSlave.send(t, slave.Frame())
		checkRoutes(t, s.Nodes[i], topics, routedAs(0, slave.Addr))
	}
	poller.Check(t, "a topic of the last part")
}

// checkRoutes fails the test unless a peer has a route with the given text for each topic.
func checkRoutes(t *testing.T, n *harness.Node, topics []string, text string) {
	t.Helper()
	conn := harness.Dial(t, n.Client)
	for _, topic := range topics {
		harness.Eventually(t, limit, "the route of "+topic+" at "+n.ID, func() error {
			response, err := call(t.Context(), conn, rocketmq.RouteOf(topic))
			if response != nil && response.Code == rocketmq.TopicNotExist {
				t.Fatalf("%s has no route for %s: %v", n.ID, topic, err)
			}
			if err != nil {
				return err
			}
			return harness.Contains(response.Body, text)
		})
	}
}
