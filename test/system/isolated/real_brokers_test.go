//go:build long

package isolated

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	fastPeriod = "registerNameServerPeriod=10000" // the shortest period that a broker accepts
	// twoRounds is long enough for two registrations of a broker with fastPeriod.
	twoRounds = 25 * time.Second
)

// TestWipedBrokerRestarts promises that a broker without write permission gets it back by a restart, also if only a peer
// that is isolated sees the restart. The broker is writable at all peers when the others have returned.
func TestWipedBrokerRestarts(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t)
	b := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "wiped", NameServers: c.Clients(), Topics: []string{sentTopic},
		Properties: []string{fastPeriod}})
	n, lost := c.Nodes[0], &harness.Cluster{Nodes: c.Nodes[1:]}
	readOnly, writable := inRoute(sentTopic, `"perm":4`), inRoute(sentTopic, `"perm":6`)
	harness.MustCall(t, harness.Dial(t, n.Client), &rocketmq.Frame{Code: rocketmq.CodeWipeWrite, Fields: map[string]string{"brokerName": b.Name}})
	awaitEverywhere(t, c, followLimit, "the wipe", readOnly)
	lost.Kill()
	awaitIsolated(t, n)
	await(t, n, followLimit, "the wipe without a majority", readOnly)

	b.Stop()
	await(t, n, followLimit, "the unregistration", gone(rocketmq.Registration{Addr: b.Addr}))
	b, err := b.Restart(harness.Context(t, 6*time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Kill)
	await(t, n, time.Minute, "writable after the restart", writable)

	defer keepChecking(t, n, writable)()
	harness.StartAll(t, lost)
	awaitEverywhere(t, c, 10*time.Second, "writable with a majority", writable)
	keepEverywhere(t, c, twoRounds, writable)
	checkAgreement(t, c, 10*time.Second, sentTopic)
}

// TestMasterDiesWithoutMajority promises that the slave is elected when the majority returns, and stays the master in all
// routes. The surviving peer still has a registration in which this broker is a slave.
func TestMasterDiesWithoutMajority(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t, controllerFlags(t)...)
	g := harness.StartBrokerGroup(t, 2, c.Clients(), c.Clients(), fastPeriod)
	master, slave := g.Pair(t)
	n, lost := c.Nodes[0], &harness.Cluster{Nodes: c.Nodes[1:]}
	lost.Kill()
	awaitIsolated(t, n)
	master.Kill()
	registerNow(t, slave)

	harness.StartAll(t, lost)
	elected := inRoute(g.Name(), fmt.Sprintf(`"0":%q`, slave.Addr)).without(rocketmq.Registration{Addr: master.Addr})
	awaitEverywhere(t, c, time.Minute, "the slave is the master", elected)
	keepEverywhere(t, c, twoRounds, elected, inRoute(g.Name(), `"perm":6`))
	g.AwaitMessageAt(t, slave, time.Now())
	checkAgreement(t, c, 10*time.Second, g.Name())
}

// TestMasterMovesWhileADiskIsFull promises that the old master is in sync within 5 s after a planned change, although one
// follower is isolated. A slave takes the address of its master from the first response to its registration.
func TestMasterMovesWhileADiskIsFull(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.PrepareCluster(t, controllerFlags(t)...)
	leader, full := c.Nodes[0], c.Nodes[2]
	disk := harness.MountDisk(t, full, 128)
	harness.StartAll(t, c)
	harness.MakeLeader(t, c, leader)
	g := harness.StartBrokerGroup(t, 2, c.Clients(), c.Clients())
	if _, err := disk.Fill(); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, 30*time.Second, "the log needs more space", func() error {
		_, _ = harness.Try(t, leader.Client, rocketmq.PutKV(harness.Namespace, rand.Text(), strings.Repeat("x", 30_000)))
		return isIsolated(t, full)
	})

	for range 3 { // chance decides which peer answers first
		before := g.AwaitInSync(t)
		next := before.InSync[slices.IndexFunc(before.InSync, func(id int) bool { return id != before.Master })]
		began := time.Now()
		harness.MustCommand(t, leader, "controller", "elect", g.Name(), strconv.Itoa(next))
		command := harness.Since(began)
		after := g.AwaitInSync(t)
		took := harness.Since(began)
		t.Logf("the command took %v, and the slave is in sync %v after its start", command, took)
		if after.Master != next || took > 5*time.Second {
			t.Errorf("%+v after %v, want master %d and both in sync within 5 s", after, took, next)
		}
		g.AwaitMessage(t)
	}
	if err := isIsolated(t, full); err != nil {
		t.Errorf("%s is no longer alone: %v", full.ID, err)
	}
	g.Check(t)
}

func controllerFlags(t *testing.T) []string {
	return []string{"-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n")}
}

// registerNow makes a real broker register with a new data version.
func registerNow(t *testing.T, b *rocketmq.Broker) {
	t.Helper()
	if err := rocketmq.UpdateBroker(harness.Context(t, time.Minute), b.Addr, "brokerPermission=6"); err != nil {
		t.Fatal(err)
	}
}

func inRoute(topic, text string) expectation {
	return expectation{request: func() *rocketmq.Frame { return rocketmq.RouteOf(topic) }, has: text}
}

// awaitEverywhere waits until all peers meet the expectations. They share one time limit.
func awaitEverywhere(t *testing.T, c *harness.Cluster, limit time.Duration, what string, want ...expectation) {
	t.Helper()
	deadline := time.Now().Add(limit)
	for _, n := range c.Nodes {
		await(t, n, time.Until(deadline), what, want...)
	}
}

// keepEverywhere fails the test if a peer ceases to meet the expectations within the given time.
func keepEverywhere(t *testing.T, c *harness.Cluster, d time.Duration, want ...expectation) {
	for _, n := range c.Nodes {
		defer keepChecking(t, n, want...)()
	}
	harness.Sleep(t, d)
}
