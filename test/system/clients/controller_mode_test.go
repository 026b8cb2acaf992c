//go:build system || long

package clients

import (
	"errors"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const modeGroup = "modes" // name of the broker group and of its topic

// TestControllerModeAndStrayBroker takes two real brokers into controller mode and out again, with the same stores and
// addresses. In between, a third one starts without controller mode and must get no message.
func TestControllerModeAndStrayBroker(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	n := harness.StartNode(t, "n1", "-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))
	controlled := []string{"enableControllerMode=true", "controllerAddr=" + n.Client, "haSendHeartbeatInterval=1500"}
	a, b, stray := newModeMember(t, n), newModeMember(t, n), newModeMember(t, n)
	a.restart(t)
	awaitMessageAt(t, n, a)

	t.Log("entering controller mode")
	a.restart(t, controlled...)
	b.restart(t, controlled...)
	awaitMessageAt(t, n, a)

	t.Log("starting a stray broker")
	stray.restart(t)
	harness.Eventually(t, time.Minute, "two ignored registrations", func() error {
		if err := sendByRoute(t, n, a); err != nil {
			t.Fatal(err)
		}
		if ignored := harness.Metric(t, n, `namesrv_broker_id_conflicts_total{result="ignored"}`); ignored < 2 {
			return fmt.Errorf("%v so far", ignored)
		}
		return nil
	})
	stray.Stop()
	if err := sendByRoute(t, n, a); err != nil {
		t.Fatalf("after the stray broker has unregistered: %v", err)
	}

	t.Log("leaving controller mode, with the former slave as master")
	b.Stop()
	if err := a.Signal(process.SIGSTOP); err != nil { // like a dead host, it closes no connection
		t.Fatal(err)
	}
	harness.Eventually(t, time.Minute, "the group can be cleaned", func() error { // once the heartbeats have timed out
		if code, _, stderr := harness.Command(t, n, "controller", "clean", modeGroup); code != 0 {
			return errors.New(stderr)
		}
		return nil
	})
	b.restart(t)
	awaitMessageAt(t, n, b)
	a.Kill()
	a.restart(t, "brokerId=1", "brokerRole=SLAVE")
	if err := a.AwaitRegistered(harness.Context(t, time.Minute), n.Client); err != nil {
		t.Fatal(err)
	}
	harness.CreateTopic(t, b.Broker, "later") // makes the master register beside its slave
	awaitMessageAt(t, n, b)
}

// modeMember is a broker that keeps its store and address when it restarts with other settings.
type modeMember struct {
	*rocketmq.Broker
	config rocketmq.BrokerConfig
}

func newModeMember(t *testing.T, n *harness.Node) *modeMember {
	return &modeMember{config: rocketmq.BrokerConfig{
		Name: modeGroup, Topics: []string{modeGroup}, NameServers: []string{n.Client}, Dir: t.TempDir(),
	}}
}

func (m *modeMember) restart(t *testing.T, properties ...string) {
	t.Helper()
	if m.Broker != nil {
		m.Stop()
	}
	m.config.Properties = append([]string{"registerNameServerPeriod=10000"}, properties...)
	b, err := rocketmq.StartBroker(harness.Context(t, 3*time.Minute), m.config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Kill)
	m.Broker, m.config.Port = b, int(netip.MustParseAddrPort(b.Addr).Port())
}

func awaitMessageAt(t *testing.T, n *harness.Node, want *modeMember) {
	t.Helper()
	harness.Eventually(t, time.Minute, "a message at "+want.Addr, func() error { return sendByRoute(t, n, want) })
}

// sendByRoute sends a message to the master in the current route. It fails if that is not the given broker.
func sendByRoute(t *testing.T, n *harness.Node, want *modeMember) error {
	t.Helper()
	route := harness.Query(t, n.Client, rocketmq.RouteOf(modeGroup))
	if err := harness.Contains(route.Body, fmt.Sprintf(`"0":%q`, want.Addr)); err != nil {
		return err
	}
	return rocketmq.ErrorOf(rocketmq.Query(harness.Context(t, time.Minute), want.Addr, rocketmq.SendMessage(modeGroup, "hello")))
}
