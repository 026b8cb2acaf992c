//go:build system || long

package views

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const officeHost = "127.0.9.1" // source address of a client in the view "office"

const viewsFile = `views:
  outside:
    addresses:
      "239.9.0.1:10911": "exact.example.com:30911"
  office:
    from: [127.0.9.0/24]
    addresses:
      "239.9.0.1:10911": "office.example.com:1"
`

// mapped is a simulated broker with the addresses that the views give it.
type mapped struct{ registered, zone, outside, office string }

// viewCluster is a cluster in which each peer has the listener "outside".
type viewCluster struct {
	*harness.Cluster
	listeners map[*harness.Node]string
	brokers   []mapped
}

// TestViewsSurvive promises that exact entries, patterns, networks and the declarations of brokers survive a new
// leader, a snapshot and a restart of all peers. The brokers register only once, so they cannot repair a loss.
func TestViewsSurvive(t *testing.T) {
	harness.NeedLinux(t, "source addresses in 127.0.0.0/8")
	harness.Parallel(t)
	c := startViewCluster(t, []mapped{
		{registered: "239.9.0.1:10911", outside: "exact.example.com:30911", office: "office.example.com:1"},
		{registered: "239.9.0.2:10921", outside: "mq.example.com:10921", office: "239.9.0.2:10921"},
		{registered: "239.9.1.3:10911", zone: "z1;outside=declared.example.com:31911", outside: "declared.example.com:31911", office: "239.9.1.3:10911"},
		{registered: "239.9.1.4:10911", outside: "239.9.1.4:10911", office: "239.9.1.4:10911"},
	})
	old, followers := harness.Leader(t, c.Cluster)
	harness.MustCommand(t, old, "access", "apply", harness.WriteFile(t, "views.yaml", viewsFile))
	harness.MustCommand(t, followers[0], "view", "set", "outside", "239.9.0.*:*", "mq.example.com:*")
	c.check(t, "at first", c.Nodes...)

	old.Kill()
	leader, _ := harness.Leader(t, c.Cluster, old)
	c.check(t, "with a new leader", followers...)

	// The old leader can learn this change only from a snapshot.
	harness.MustCommand(t, leader, "view", "set", "office", "239.9.0.2:10921", "office.example.com:2")
	c.brokers[1].office = "office.example.com:2"
	if err := harness.OutgrowLog(harness.Context(t, limit), leader, 1); err != nil {
		t.Fatal(err)
	}
	harness.Start(t, old)
	c.check(t, "after a snapshot", c.Nodes...)

	// This change is only in the log, which each peer replays after its snapshot.
	harness.MustCommand(t, old, "view", "set", "office", "239.9.1.4:10911", "office.example.com:4")
	c.brokers[3].office = "office.example.com:4"
	list := harness.MustCommand(t, old, "view", "list")
	harness.CheckWords(t, list, "exact.example.com:30911", "mq.example.com:*", "127.0.9.0/24", "office.example.com:4")
	c.Kill()
	harness.StartAll(t, c.Cluster)
	c.check(t, "after a restart", c.Nodes...)
	for _, n := range c.Nodes {
		if got := harness.MustCommand(t, n, "view", "list"); got != list {
			t.Errorf("after a restart, %s lists\n%s\nwant\n%s", n.ID, got, list)
		}
		harness.CheckWords(t, harness.MustCommand(t, n, "topic", "route", "--view", "outside", topic), c.brokers[0].outside, c.brokers[2].outside)
	}
}

func startViewCluster(t *testing.T, brokers []mapped) viewCluster {
	t.Helper()
	c := viewCluster{Cluster: harness.PrepareCluster(t), listeners: map[*harness.Node]string{}, brokers: brokers}
	for _, n := range c.Nodes {
		c.listeners[n] = freeAddr(t, "127.0.0.1")
		n.AddFlags("--listen", "outside="+c.listeners[n])
	}
	harness.StartAll(t, c.Cluster)
	for _, conn := range harness.DialAll(t, c.Cluster) {
		for i, b := range brokers {
			harness.MustCall(t, conn, rocketmq.Registration{
				Cluster: "views", Broker: "broker-" + strconv.Itoa(i), Addr: b.registered, Zone: b.zone,
				Topics: []string{topic, "other"}, Counter: 1, TimeoutMS: (10 * time.Minute).Milliseconds(),
			}.Frame())
		}
	}
	return c
}

// check fails the test unless the peers give each kind of client its addresses.
func (c viewCluster) check(t *testing.T, when string, peers ...*harness.Node) {
	t.Helper()
	var registered, outside, office []string
	for _, b := range c.brokers {
		registered, outside, office = append(registered, b.registered), append(outside, b.outside), append(office, b.office)
	}
	for _, n := range peers {
		harness.Eventually(t, time.Minute, "the addresses at "+n.ID+" "+when, func() error {
			return errors.Join(
				shows(t, "127.0.0.1", n.Client, registered),
				shows(t, "127.0.0.1", c.listeners[n], outside),
				shows(t, officeHost, n.Client, office))
		})
	}
}

// shows returns an error unless the route and the list of brokers contain the addresses, for a client at the source.
func shows(t *testing.T, source, server string, addrs []string) error {
	ctx := harness.Context(t, 10*time.Second)
	conn, err := rocketmq.DialFrom(ctx, source, server)
	if err != nil {
		return err
	}
	defer conn.Close()
	for _, request := range []*rocketmq.Frame{rocketmq.RouteOf(topic), rocketmq.LegacyRouteOf(topic), rocketmq.ClusterInfo()} {
		response, err := conn.Call(ctx, request)
		if err := rocketmq.ErrorOf(response, err); err != nil {
			return err
		}
		for _, addr := range addrs {
			if err := harness.Contains(response.Body, strconv.Quote(addr)); err != nil {
				return err
			}
		}
	}
	return nil
}
