//go:build system || long

package main

import (
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/systemtest/harness"
)

// TestUpgradeLearnsTypes upgrades the last release that stores no message types. The types appear within two
// registration intervals, although no broker restarts or changes its data version. Learning them neither ends a
// wipeWritePerm nor adds events.
func TestUpgradeLearnsTypes(t *testing.T) {
	harness.Parallel(t)
	c := must(harness.NewCluster(harness.ReleaseBinary(t, "24d17c52"), t.TempDir(), 3))(t)
	harness.CleanUp(t, c.Nodes...)
	harness.StartAll(t, c)
	first, last := c.Nodes[0], c.Nodes[2]
	awaitLevel(t, c, levelsOf(t, last).Known)

	// The brokers do not connect to the last peer, because a new connection would carry a table in any case.
	brokers, connected := typedBrokers(), c.Nodes[:2]
	for _, b := range brokers {
		for _, n := range connected {
			b.connect(t, n)
		}
		harness.MustCommand(t, first, "broker", "wipe-write", b.Broker)
	}
	for _, n := range connected {
		restartUpgraded(t, c, n)
		for _, b := range brokers {
			b.connect(t, n)
		}
	}
	before := brokerEvents(t, first)
	restartUpgraded(t, c, last)
	awaitLevel(t, c, levelsOf(t, last).Known)

	for range 2 {
		for _, b := range brokers {
			for _, n := range connected {
				if _, err := b.renew(t, n); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	for _, n := range c.Nodes {
		checkTypedAndReadOnly(t, n, brokers)
	}
	compare(t, "events", before, brokerEvents(t, first))
}

// typedBroker is a fake broker with one topic of each type. The test decides when its registration interval is over.
type typedBroker struct {
	rocketmq.Registration
	asksFirst bool // forceRegister=false
	conns     map[*harness.Node]*rocketmq.Conn
}

// typedBrokers returns a broker with default settings, one with compressedRegister, and one with forceRegister=false.
func typedBrokers() (brokers []*typedBroker) {
	for _, r := range harness.Registrations("typed", 3, 10*time.Minute) {
		r.Topics, r.Type = []string{rocketmq.BuiltInTopic}, typeInName
		for _, name := range messageTypes {
			r.Topics = append(r.Topics, topicOf(&r, name))
		}
		brokers = append(brokers, &typedBroker{Registration: r, conns: map[*harness.Node]*rocketmq.Conn{}})
	}
	brokers[1].Compressed = true
	brokers[2].asksFirst = true
	return brokers
}

// connect registers over a new connection. With forceRegister=false, it waits until the peer requests no more tables.
func (b *typedBroker) connect(t *testing.T, n *harness.Node) {
	t.Helper()
	b.conns[n] = harness.Dial(t, n.Client)
	harness.Eventually(t, time.Minute, "the steady state of "+b.Broker, func() error {
		sentTable, err := b.renew(t, n)
		if err == nil && sentTable && b.asksFirst {
			return errors.New("the peer still requests the table")
		}
		return err
	})
}

// renew sends what a broker sends to a peer once per registration interval.
func (b *typedBroker) renew(t *testing.T, n *harness.Node) (sentTable bool, err error) {
	ctx := harness.Context(t, 30*time.Second)
	if b.asksFirst {
		response, err := b.conns[n].Call(ctx, b.QueryDataVersion())
		if err = rocketmq.ErrorOf(response, err); err != nil || response.Fields["changed"] == "false" {
			return false, err
		}
	}
	return true, rocketmq.ErrorOf(b.conns[n].Call(ctx, b.Frame()))
}

func restartUpgraded(t *testing.T, c *harness.Cluster, n *harness.Node) {
	t.Helper()
	n.Stop()
	n.SetBinary(harness.Binary(t))
	harness.Start(t, n)
	harness.AwaitReady(t, c.Nodes...)
}

func checkTypedAndReadOnly(t *testing.T, n *harness.Node, brokers []*typedBroker) {
	t.Helper()
	list := harness.MustCommand(t, n, "topic", "list", "--types")
	for _, b := range brokers {
		for _, name := range messageTypes {
			topic := topicOf(&b.Registration, name)
			if !regexp.MustCompile(`(?m)^` + topic + ` .*\b` + name + `\b`).MatchString(list) {
				t.Fatalf("%s does not list %s with its type:\n%s", n.ID, topic, list)
			}
			if err := harness.Contains(harness.Ask(t, n.Client, rocketmq.RouteOf(topic)).Body, `"perm":4`); err != nil {
				t.Errorf("%s is writable again at %s: %v", topic, n.ID, err)
			}
		}
	}
}

// brokerEvents returns the events about brokers and topics. The upgrade itself adds events about peers.
func brokerEvents(t *testing.T, n *harness.Node) (lines []string) {
	t.Helper()
	var history struct{ Events []object }
	if err := json.Unmarshal(must(call(t.Context(), n, http.MethodGet, "/v1/events", nil))(t), &history); err != nil {
		t.Fatal(err)
	}
	for _, e := range history.Events {
		if e.fields("broker topics") != "" {
			lines = append(lines, e.fields("index kind title"))
		}
	}
	if len(lines) == 0 {
		t.Fatal("the history has no events about brokers")
	}
	return lines
}
