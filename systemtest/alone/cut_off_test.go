package alone

import (
	"fmt"
	"testing"
	"time"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

// TestCutOffDuringElection promises that a peer which is cut off from the others shows the master that they have elected, as
// soon as it registers there. The old master cannot take its place again, and the peer elects nobody.
func TestCutOffDuringElection(t *testing.T) {
	harness.Parallel(t)
	c, network := harness.StartNetworkCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))
	n, other := c.Nodes[0], c.Nodes[1]
	g := startGroup(t, c)
	old, successor := g.registration(1, 0, 1), g.registration(2, 0, 2)
	oldConn, successorConn := harness.Dial(t, n.Client), harness.Dial(t, n.Client)
	harness.MustCall(t, oldConn, old.Frame())
	harness.MustCall(t, successorConn, g.registration(2, 2, 1).Frame())

	if err := network.Isolate(0); err != nil {
		t.Fatal(err)
	}
	awaitAlone(t, n)
	harness.AwaitReady(t, c.Nodes[1:]...)
	beating := harness.Dial(t, other.Client)
	go func() { // only a broker that still sends heartbeats replaces a master that hangs
		for range time.Tick(period) {
			if _, err := beating.Call(t.Context(), g[2].Heartbeat(0, 0, longTimeout)); err != nil {
				return
			}
		}
	}()
	harness.MustCall(t, beating, g[2].Heartbeat(0, 0, longTimeout))
	harness.MustCommand(t, other, "controller", "elect", g[2].Group, "2")
	harness.MustCall(t, harness.Dial(t, other.Client), successor.Frame())
	for _, request := range []*rocketmq.Frame{g[1].Elect(true), g[1].Elect(false), g[1].Info()} {
		if answer, err := harness.Try(t, n.Client, request); err == nil {
			t.Errorf("the peer that is cut off has answered request %d as a controller: %+v", request.Code, answer)
		}
	}
	await(t, n, followLimit, "the old master, until the new one registers", asMaster(old))

	harness.MustCall(t, successorConn, successor.Frame())
	for _, peer := range c.Nodes {
		defer keepChecking(t, peer, asMaster(successor))()
	}
	_, _ = oldConn.Call(t.Context(), old.Frame()) // it does not know of the election; only the routes matter
	_, _ = oldConn.Call(t.Context(), withTopic(old, "created").Frame())
	await(t, n, followLimit, "the new master, after the old one has registered again", asMaster(successor))

	if err := network.Heal(); err != nil {
		t.Fatal(err)
	}
	awaitConfirmed(t, n, old.Topics[0])
	checkAgreement(t, c, 10*time.Second, old.Topics[0])
	if e, err := rocketmq.ElectedIn(harness.Ask(t, n.Client, g[1].Info())); err != nil || e.Master != 2 || e.Epoch != 2 {
		t.Errorf("the controller has %+v, %v; want master 2 in epoch 2", e, err)
	}
}

func asMaster(b rocketmq.Registration) expectation {
	e := routed(b.Topics[0], b)
	e.has = `"0":` + e.has
	return e
}

// group contains the brokers of a group in controller mode, by their IDs.
type group map[int]rocketmq.Replica

// startGroup lets the controller elect broker 1 of two, which are both in sync. Their only heartbeat lasts for the test.
func startGroup(t *testing.T, c *harness.Cluster) group {
	g := group{}
	for id := 1; id <= 2; id++ {
		// The controller sends notices to this address, so it is one of the peer's own simulated host.
		g[id] = rocketmq.Replica{Cluster: "elected", Group: "elected", ID: id, Addr: fmt.Sprintf("127.0.0.%d:10911", id)}
		harness.MustCall(t, harness.Dial(t, c.Nodes[1].Client), g[id].Claim())
		for _, conn := range harness.DialAll(t, c) {
			harness.MustCall(t, conn, g[id].Heartbeat(0, 0, longTimeout))
		}
	}
	conn := harness.Dial(t, c.Nodes[1].Client)
	harness.MustCall(t, conn, g[1].Elect(false))
	harness.MustCall(t, conn, g[1].InSync(1, 1, 1, 2))
	return g
}

// registration returns how a broker registers with a role, which is 0 for the master, in an epoch.
func (g group) registration(id, role, epoch int) rocketmq.Registration {
	r := g[id]
	return rocketmq.Registration{Cluster: r.Cluster, Broker: r.Group, Addr: r.Addr, ID: role, Epoch: epoch, Counter: 1,
		Topics: []string{r.Group, r.Group + "-more"}}
}

// TestCutOffKnowsItsLimits promises that a peer which is cut off keeps a broker that it has never heard, beyond the timeout
// of that broker. It never says that a topic does not exist, be it new at the majority, or without a broker in the copy.
func TestCutOffKnowsItsLimits(t *testing.T) {
	harness.Parallel(t)
	c, network := harness.StartNetworkCluster(t)
	n, others := c.Nodes[0], c.Nodes[1:]
	const timeout = 5 * time.Second
	brokers := harness.Registrations("limits", 5, timeout)
	steady, dying, silent, unheard, unknown := brokers[0], brokers[1], brokers[2], brokers[3], brokers[4]
	startAll(t, c, steady)
	running := start(t, dying, n)
	start(t, unheard, others...)
	fallSilent := registerUntilSilent(t, n, silent)
	harness.AwaitBrokers(t, n, 20*time.Second, unheard, silent, dying)

	if err := network.Isolate(0); err != nil {
		t.Fatal(err)
	}
	awaitAlone(t, n)
	defer keepChecking(t, n, routed(unheard.Topics[0], unheard), routed(steady.Topics[0], steady))()
	start(t, unknown, others...)
	harness.AwaitBrokers(t, others[0], 20*time.Second, unknown)
	kill(t, running)
	fallSilent()
	await(t, n, followLimit, "a dead broker is gone", gone(dying))
	await(t, n, timeout+10*time.Second, "a broker whose timeout has passed is gone", gone(silent))
	harness.Sleep(t, timeout) // the broker that was never heard would be overdue, too

	for _, topic := range []string{unknown.Topics[0], dying.Topics[0], silent.Topics[0], "never-created"} {
		answer := harness.Ask(t, n.Client, rocketmq.RouteOf(topic))
		if answer.Code != rocketmq.SystemError && (answer.Code != rocketmq.Success || !harness.FromAlone(answer)) {
			t.Errorf("topic %s: %+v; want an error, or its last known route with a remark", topic, answer)
		}
	}
}
