//go:build system || long

package access

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const keyPolicy = `mode: enforce
allow:
  - role: read
  - {role: broker, key: brokers, from: [127.0.0.0/24], names: [group-*]}
`

const listenerPolicy = `mode: enforce
allow:
  - role: read
  - {role: broker, listener: brokers}
`

// TestControllerModeAtListener promises that 5.5 brokers start and fail over under a policy that admits them only at a
// named listener, which each peer has at another port.
func TestControllerModeAtListener(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	harness.ParallelJVMs(t)
	c := harness.PrepareCluster(t, "--access-policy-file", harness.WriteFile(t, "policy.yaml", listenerPolicy),
		"-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))
	var listeners []string
	for _, n := range c.Nodes {
		addr, err := rocketmq.FreeAddr()
		if err != nil {
			t.Fatal(err)
		}
		n.AddFlags("--listen", "brokers="+addr)
		listeners = append(listeners, addr)
	}
	harness.StartAll(t, c)
	config := rocketmq.BrokerConfig{
		Name: "group-a", NameServers: listeners, Topics: []string{"orders"},
		Properties: []string{"enableControllerMode=true", "controllerAddr=" + strings.Join(listeners, ";"), "haSendHeartbeatInterval=1500"},
	}
	pair := harness.StartBrokers(t, config, config)
	master, slave := awaitInSync(t, listeners[0], pair)
	awaitRoute(t, c, "orders", fmt.Sprintf(`"0":%q`, master.Addr))

	master.Kill()
	awaitRoute(t, c, "orders", fmt.Sprintf(`"0":%q`, slave.Addr))
	checkNobodyRefused(t, c)
	expect(t, rocketmq.NoPermission, localhost, c.Nodes[0], rocketmq.GroupMember{Group: config.Name}.Info())
}

// awaitInSync waits until the controller reports that two brokers are in sync.
func awaitInSync(t *testing.T, controller string, pair []*rocketmq.Broker) (master, slave *rocketmq.Broker) {
	t.Helper()
	harness.Eventually(t, 3*time.Minute, "both brokers in sync", func() error {
		response, err := harness.Try(t, controller, rocketmq.GroupMember{Group: pair[0].Name}.Info())
		if err != nil {
			return err
		}
		e, err := rocketmq.ElectedIn(response)
		i := slices.IndexFunc(pair, func(b *rocketmq.Broker) bool { return b.Addr == e.Addr })
		if err != nil || i < 0 || len(e.InSync) != 2 {
			return fmt.Errorf("the controller reports %+v, %v", e, err)
		}
		master, slave = pair[i], pair[1-i]
		return nil
	})
	return master, slave
}

// TestControllerModeAndProxy promises that a 5.5 broker with a key becomes master under a closed policy that limits
// the key to some broker names, and that a Java client can use it through a proxy. The proxy and the client have no key.
func TestControllerModeAndProxy(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedProxy(t)
	keys := keysFile(t)
	key := newKey(t, keys, "brokers")
	c := harness.StartCluster(t, "--access-keys-file", keys, "--access-policy-file", harness.WriteFile(t, "policy.yaml", keyPolicy),
		"-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))
	b := harness.StartBroker(t, rocketmq.BrokerConfig{
		Name: "group-a", NameServers: c.Clients(), Topics: []string{"orders"},
		Properties: append(key.SigningProperties(), "enableControllerMode=true", "controllerAddr="+strings.Join(c.Clients(), ";")),
	})
	awaitRoute(t, c, "orders", fmt.Sprintf(`"0":%q`, b.Addr))

	proxy, err := rocketmq.StartProxy(harness.Context(t, 3*time.Minute), "DefaultCluster", t.TempDir(), c.Clients()...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(proxy.Kill)
	out, err := rocketmq.MessagesInJava(harness.Context(t, 4*time.Minute),
		rocketmq.Exchange{NameServers: []string{proxy.Addr}, Topic: "orders", Name: "proxy", Count: 10})
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	checkNobodyRefused(t, c)

	n, info := c.Nodes[0], rocketmq.GroupMember{Group: b.Name}.Info
	expect(t, rocketmq.NoPermission, localhost, n, info())
	expect(t, rocketmq.NoPermission, localhost, n, key.Sign(rocketmq.GroupMember{Group: "other"}.Info()))
	response, err := harness.Try(t, n.Client, key.Sign(info()))
	if err != nil {
		t.Fatal(err)
	}
	if elected, err := rocketmq.ElectedIn(response); err != nil || elected.Addr != b.Addr {
		t.Errorf("the controller reports %+v, %v; want the master %s", elected, err, b.Addr)
	}
}
