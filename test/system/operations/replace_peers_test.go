//go:build system || long

package operations

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestAllPeersReplacedUnderLoad promises that each peer can be replaced by a server with another ID, other addresses
// and an empty disk. Brokers and clients use three addresses that stay the same, like DNS names. No write is lost and
// no response is wrong. A new peer has all data as soon as it has joined. A removed peer gives correct answers until it
// closes its client connections.
//
// Known fault (apache/rocketmq#2042, apache/rocketmq#2310): a removed server keeps answering, or a new one has no
// data.
func TestAllPeersReplacedUnderLoad(t *testing.T) {
	c := harness.StartCluster(t)
	peers := slices.Clone(c.Nodes)
	var relays []*harness.Relay
	var addrs []string
	for _, n := range peers {
		r := harness.StartRelay(t, n.Client)
		relays, addrs = append(relays, r), append(addrs, r.Addr)
	}
	brokers := harness.Registrations("replaced", 12, 2*time.Minute)
	harness.StartFleet(t, c, brokers, time.Second, addrs...)
	checkBrokers := harness.WatchBrokers(t, brokers, addrs...)
	routes := harness.StartRoutePoller(t, brokers[0].Topics[0], brokers[0].Addr, true, addrs...)
	writers := harness.StartWriters(t, 2, addrs...)

	for i, relay := range relays {
		other, old := peers[(i+1)%len(peers)], peers[i]
		replacement := harness.PrepareNode(t, "n"+strconv.Itoa(i+4), "--bootstrap-expect", "0")
		harness.Launch(t, replacement)
		began := time.Now()
		join(t, other, replacement)
		hasRoutes(t, replacement, brokers)
		t.Logf("%s joined and had all data after %v", replacement.ID, harness.Since(began))
		relay.SetTarget(replacement.Client)
		writers.SetLeaving(relay.Addr)
		removeUnderLoad(t, other, old, brokers[0])
		peers[i] = replacement
	}
	writers.Check(t, peers...)
	for _, n := range peers {
		hasRoutes(t, n, brokers)
	}
	routes.Check(t, "while all peers were replaced")
	checkBrokers()
}

// hasRoutes checks that a peer returns the routes of all topics of the given brokers.
func hasRoutes(t *testing.T, n *harness.Node, brokers []rocketmq.Registration) {
	t.Helper()
	for _, b := range brokers {
		for _, topic := range b.Topics {
			response := harness.Query(t, n.Client, rocketmq.RouteOf(topic))
			if err := harness.Contains(response.Body, `"`+b.Addr+`"`); err != nil {
				t.Errorf("route of %s at %s: code %d: %v", topic, n.ID, response.Code, err)
			}
		}
	}
}

const (
	servingLimit = 5 * time.Second // longest time that a removed peer may keep a client connection open
	maxRefusals  = 5               // highest number of GO_AWAY responses before a removed peer closes the connection
)

// removeUnderLoad removes a peer from the cluster while a client sends route queries to that peer. The responses must be
// correct until the peer closes the connection.
func removeUnderLoad(t *testing.T, at, removed *harness.Node, b rocketmq.Registration) {
	t.Helper()
	conn := harness.Dial(t, removed.Client)
	refused, closed := 0, make(chan struct{})
	go func() {
		defer close(closed)
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		for ; ; <-tick.C {
			response, err := conn.Call(t.Context(), rocketmq.RouteOf(b.Topics[0]))
			switch {
			case err != nil:
				return
			case response.Code == rocketmq.GoAway:
				refused++
			case harness.Contains(response.Body, `"`+b.Addr+`"`) != nil:
				t.Errorf("%s answered wrongly while it was removed: code %d %s: %.200s", removed.ID, response.Code, response.Remark, response.Body)
				return
			}
		}
	}()
	harness.MustCommand(t, at, "cluster", "remove", removed.ID, "--yes")
	began := time.Now()
	select {
	case <-closed:
		t.Logf("%s closed the connection %v after its removal", removed.ID, harness.Since(began))
		if refused > maxRefusals {
			t.Errorf("%s refused %d requests before it closed the connection, want at most %d", removed.ID, refused, maxRefusals)
		}
	case <-time.After(servingLimit):
		t.Errorf("%s still serves a client %v after its removal", removed.ID, servingLimit)
	}
	harness.AwaitRemoved(t, removed)
}
