//go:build system || long

package access

import (
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestCloseRunningCluster promises that an operator can close an open cluster with "access suggest" and "access apply"
// while a producer sends, and that no message fails. Afterwards, the address of the producer can change nothing,
// although the broker has the same address.
func TestCloseRunningCluster(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedLinux(t, "connections from several loopback addresses")
	harness.NeedJava(t, rocketmq.Default)
	keys := keysFile(t)
	key := newKey(t, keys, "brokers")
	c := harness.PrepareCluster(t, "--access-keys-file", keys)
	token := harness.RequireToken(t, c.Nodes...)
	harness.StartAll(t, c)
	n := c.Nodes[0]
	b := harness.StartBroker(t, rocketmq.BrokerConfig{
		Name: "broker-a", NameServers: c.Clients(), Topics: []string{"orders"}, Properties: key.SigningProperties(),
	})
	producer, err := rocketmq.StartJavaSender(harness.Context(t, 3*time.Minute), t.TempDir(), "orders",
		"-Drocketmq.namesrv.addr="+strings.Join(c.Clients(), ";"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(producer.Kill)
	// A new topic makes the broker register and the producer ask for a route, so both meet the present policy.
	useNewTopic := func(topic string) {
		harness.CreateTopic(t, b, topic)
		awaitRoute(t, c, topic, b.Addr)
		if err := producer.SendTo(harness.Context(t, time.Minute), topic); err != nil {
			t.Fatalf("%v\n%s", err, producer.Output())
		}
	}

	dir := t.TempDir()
	shown := runBlockOfPage(t, n, token, dir, 0)
	harness.CheckWords(t, shown, "in report mode", "key: brokers", "127.0.0.0/24", "Peer n1 has been recording", "Peer n2 has been recording", "Peer n3 has been recording")
	useNewTopic("reported")
	if strings.Count(command(t, c.Nodes[1], "access", "show"), "Callers missing a required role: 0") != len(c.Nodes) {
		t.Error("the suggested policy would refuse a caller")
	}
	harness.CheckWords(t, runBlockOfPage(t, c.Nodes[2], token, dir, 1), "in enforce mode")
	useNewTopic("enforced")
	checkNobodyRefused(t, c)

	t.Run("no lock-out without force", func(t *testing.T) { lockOutRefused(t, c, b) })
	t.Run("unsigned changes", func(t *testing.T) { unsignedChangesRefused(t, c, b) })
	t.Run("key from another address", func(t *testing.T) { keyCountsInItsNetwork(t, c, key) })

	useNewTopic("afterwards")
	sent, failed, err := producer.Finish(harness.Context(t, time.Minute))
	t.Logf("%d messages sent, %d failed", sent, failed)
	if err != nil || sent == 0 || failed > 0 {
		t.Errorf("the producer: %v\n%s", err, producer.Output())
	}
	for _, n := range c.Nodes {
		if strings.Contains(harness.Log(t, n), key.Secret) {
			t.Errorf("the log of %s contains the secret", n.ID)
		}
	}
}

// lockOutRefused promises that "access apply" names the broker that a policy would lock out, and keeps the old policy.
func lockOutRefused(t *testing.T, c *harness.Cluster, b *rocketmq.Broker) {
	file := harness.WriteFile(t, "policy.yaml", "mode: enforce\nallow:\n  - role: read\n  - {role: broker, key: brokers, from: [127.0.9.0/24]}\n")
	code, stdout, stderr := harness.Command(t, c.Nodes[0], "access", "apply", file)
	t.Logf("exit code %d\n%s%s", code, stdout, stderr)
	if code == 0 {
		t.Error("the policy was applied")
	}
	harness.CheckWords(t, stderr, b.Name, "locked out", "--force")
	if shown := harness.MustCommand(t, c.Nodes[0], "access", "show"); strings.Contains(shown, "127.0.9.0/24") {
		t.Errorf("the policy has changed:\n%s", shown)
	}
}

// unsignedChangesRefused promises that every peer refuses changes from the address of the producer, and that an
// operator can see this.
func unsignedChangesRefused(t *testing.T, c *harness.Cluster, b *rocketmq.Broker) {
	keyless := rocketmq.Registration{Cluster: "DefaultCluster", Broker: "keyless", Addr: "127.0.0.1:1", Topics: []string{"orders", "other"}}
	for _, n := range c.Nodes {
		expect(t, rocketmq.NoPermission, localhost, n, keyless.Frame())
		expect(t, rocketmq.NoPermission, localhost, n, &rocketmq.Frame{Code: rocketmq.CodeDeleteTopic, Fields: map[string]string{"topic": "orders"}})
		route := harness.Query(t, n.Client, rocketmq.RouteOf("orders")).Body
		if harness.Contains(route, b.Addr) != nil || harness.Lacks(route, keyless.Broker) != nil {
			t.Errorf("the route at %s has changed: %s", n.ID, route)
		}
		for _, role := range []string{"broker", "admin"} {
			if got := refusals(t, n, role, true); got != 1 {
				t.Errorf("%s counts %v refusals for the role %s, want 1", n.ID, got, role)
			}
		}
		harness.Eventually(t, 5*time.Second, "the refusal in the log of "+n.ID, func() error {
			return harness.Contains([]byte(harness.Log(t, n)), "refused a request")
		})
		harness.CheckWords(t, harness.Log(t, n), "role broker", "role admin", keyless.Broker)
	}
	n := c.Nodes[0]
	awaitOutput(t, n, []string{localhost, "was refused", "role broker", "role admin"}, "access", "show")
	awaitOutput(t, n, []string{localhost, "role broker", "role admin"}, "doctor")
	awaitOutput(t, n, []string{localhost, "role broker"}, "broker", "explain", keyless.Broker)
}

// keyCountsInItsNetwork promises that the suggested policy lets a broker with the key come from a new address of its
// network, but not from another network or with a wrong secret.
func keyCountsInItsNetwork(t *testing.T, c *harness.Cluster, key rocketmq.Key) {
	n := c.Nodes[1]
	// A first registration needs more than one topic, as with the Apache name server.
	moved := rocketmq.Registration{Cluster: "DefaultCluster", Broker: "broker-b", Addr: "127.0.0.77:1", Topics: []string{"moved", "other"}}
	expect(t, rocketmq.NoPermission, "127.0.1.77", n, key.Sign(moved.Frame()))
	expect(t, rocketmq.NoPermission, "127.0.0.77", n, rocketmq.Key{Name: key.Name, Secret: "wrong"}.Sign(moved.Frame()))
	expect(t, rocketmq.Success, "127.0.0.77", n, key.Sign(moved.Frame()))
	awaitRoute(t, c, "moved", moved.Addr)
}
