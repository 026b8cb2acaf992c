//go:build long

package faults

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestLeavingTheController checks that real brokers get the right roles, and lose no acknowledged message, when they stop
// using the peers as their controller. Only a move to another controller needs "controller clean". The other cases skip
// that step, because operators can forget it.
func TestLeavingTheController(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	t.Run("new addresses", leaveAtNewAddresses)
	t.Run("paused master", leaveWhileMasterPauses)
	t.Run("Apache controller", leaveForApacheController)
}

// leaveAtNewAddresses restarts both brokers with fixed IDs and new addresses, as containers get them. The slave must
// replicate again.
func leaveAtNewAddresses(t *testing.T) {
	p := startControlledPair(t)
	p.slave.Stop()
	p.master.Stop()
	p.master.config.Port, p.slave.config.Port = 0, 0
	p.master.start(t, "brokerRole=SYNC_MASTER", "totalReplicas=2", "inSyncReplicas=2")
	p.slave.start(t, "brokerId=1", "brokerRole=SLAVE")
	p.sendTo(t, p.master) // with inSyncReplicas=2, it acknowledges only what its slave has copied
	p.checkMessages(t, p.master, p.slave)
}

// leaveWhileMasterPauses restarts the slave without controller mode, so that it claims ID 0. It must get no message,
// because it truncates its log when it rejoins.
func leaveWhileMasterPauses(t *testing.T) {
	const heartbeatTimeout = 10 * time.Second
	// A slow start of the JVM must not give probes the time to remove the master, which would free its ID.
	p := startControlledPair(t, "askSilentBrokerAfterMillis=0")
	p.slave.Stop()
	p.master.signal(t, process.SIGSTOP)
	p.slave.start(t)
	started := time.Now()
	harness.Eventually(t, time.Minute, "ignored registrations for two heartbeat timeouts", func() error {
		if p.send(t, p.slave) == nil {
			t.Error("the former slave has displaced the paused master, and acknowledged a message")
			return nil
		}
		if time.Since(started) <= 2*heartbeatTimeout {
			return errors.New("the broker has not had time for its third registration")
		}
		if ignored := harness.Metric(t, p.peer, `namesrv_broker_id_conflicts_total{result="ignored"}`); ignored < 3 {
			return fmt.Errorf("%v so far", ignored)
		}
		return nil
	})

	p.master.signal(t, process.SIGCONT)
	p.sendTo(t, p.master)
	p.slave.Stop()
	p.slave.start(t, controlledBy(p.peer.Client)...)
	p.awaitInSync(t, p.peer.Client)
	p.sendTo(t, p.master)
	p.checkMessages(t, p.master, p.slave)
}

// leaveForApacheController restarts both brokers under a controller whose epochs begin at 1, and kills the master.
// The routes must follow that controller's election.
func leaveForApacheController(t *testing.T) {
	p := startControlledPair(t)
	p.slave.Stop()
	p.master.Stop()
	harness.MustCommand(t, p.peer, "controller", "clean", pairName)
	apache, err := rocketmq.StartStock(harness.Context(t, 3*time.Minute), rocketmq.StockConfig{Dir: t.TempDir(), Controller: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(apache.Kill)
	for _, b := range []*pairMember{p.master, p.slave} {
		b.forgetController(t)
		b.start(t, controlledBy(apache.Controller)...)
	}
	p.awaitInSync(t, apache.Controller)
	p.sendTo(t, p.master)

	p.master.Kill()
	p.sendTo(t, p.slave)
	p.checkMessages(t, p.slave)
}

const pairName = "pair" // of the broker group and of its topic

// controlledPair is a group of two real brokers, and the messages that they have acknowledged.
type controlledPair struct {
	peer          *harness.Node
	master, slave *pairMember // the roles at the start
	sent          int
	acked         map[string]string // message IDs by body
}

// startControlledPair starts a peer with further settings, and two brokers that it controls. Both have some messages.
func startControlledPair(t *testing.T, settings ...string) *controlledPair {
	t.Helper()
	text := "enableControllerInNamesrv=true\n"
	for _, setting := range settings {
		text += setting + "\n"
	}
	peer := harness.StartNode(t, "n1", "-c", harness.WriteFile(t, "namesrv.properties", text))
	start := func() *pairMember {
		b := &pairMember{config: rocketmq.BrokerConfig{
			Name: pairName, Topics: []string{pairName}, NameServers: []string{peer.Client}, Dir: t.TempDir(),
		}}
		b.start(t, controlledBy(peer.Client)...)
		return b
	}
	p := &controlledPair{peer: peer, master: start(), slave: start(), acked: make(map[string]string)}
	p.awaitInSync(t, peer.Client)
	p.sendTo(t, p.master)
	return p
}

func controlledBy(controller string) []string {
	return []string{
		"enableControllerMode=true", "controllerAddr=" + controller,
		"allAckInSyncStateSet=true", "haSendHeartbeatInterval=1500",
	}
}

// awaitInSync waits until a controller reports the first master as the master, and its slave as in sync.
func (p *controlledPair) awaitInSync(t *testing.T, controller string) {
	t.Helper()
	harness.Eventually(t, 2*time.Minute, "both brokers in sync", func() error {
		response, err := harness.Try(t, controller, rocketmq.GroupMember{Group: pairName}.Info())
		if err != nil {
			return err
		}
		elected, err := rocketmq.ElectedIn(response)
		if err == nil && (elected.Addr != p.master.Addr || len(elected.InSync) < 2) {
			return fmt.Errorf("%+v", elected)
		}
		return err
	})
}

// send sends a message to a broker if the route lists it as the master.
func (p *controlledPair) send(t *testing.T, to *pairMember) error {
	t.Helper()
	route := harness.Query(t, p.peer.Client, rocketmq.RouteOf(pairName))
	if err := harness.Contains(route.Body, fmt.Sprintf(`"0":%q`, to.Addr)); err != nil {
		return err
	}
	p.sent++
	body := fmt.Sprintf("<message %d>", p.sent)
	response, err := rocketmq.Query(harness.Context(t, 30*time.Second), to.Addr, rocketmq.SendMessage(pairName, body))
	if err := rocketmq.ErrorOf(response, err); err != nil {
		return err
	}
	p.acked[body] = response.Fields["msgId"]
	return nil
}

// sendTo waits until a broker is routed as the master, and has acknowledged 20 messages.
func (p *controlledPair) sendTo(t *testing.T, master *pairMember) {
	t.Helper()
	for range 20 {
		harness.Eventually(t, time.Minute, "a message at "+master.Addr, func() error { return p.send(t, master) })
	}
}

// checkMessages fails the test unless each of the brokers has every acknowledged message.
func (p *controlledPair) checkMessages(t *testing.T, brokers ...*pairMember) {
	t.Helper()
	for _, b := range brokers {
		for body, id := range p.acked {
			harness.Eventually(t, 10*time.Second, body+" at "+b.Addr, func() error {
				response, err := harness.Try(t, b.Addr, rocketmq.ViewMessage(pairName, id))
				if err := rocketmq.ErrorOf(response, err); err != nil {
					return err
				}
				return harness.Contains(response.Body, body)
			})
		}
	}
	t.Logf("%d messages acknowledged, none missing", len(p.acked))
}

// pairMember is a broker that keeps its store and its address when it starts with other settings.
type pairMember struct {
	*rocketmq.Broker
	config rocketmq.BrokerConfig
}

func (m *pairMember) start(t *testing.T, properties ...string) {
	t.Helper()
	m.config.Properties = append([]string{"registerNameServerPeriod=10000"}, properties...)
	b, err := rocketmq.StartBroker(harness.Context(t, 3*time.Minute), m.config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Kill)
	m.Broker, m.config.Port = b, int(netip.MustParseAddrPort(b.Addr).Port())
}

func (m *pairMember) signal(t *testing.T, sig syscall.Signal) {
	t.Helper()
	if err := m.Signal(sig); err != nil {
		t.Fatal(err)
	}
}

// forgetController deletes the ID and the epochs of a stopped broker. Apache's controller accepts only IDs that it has
// assigned, and a broker replicates only in an epoch above those that it knows.
func (m *pairMember) forgetController(t *testing.T) {
	t.Helper()
	for _, name := range []string{"brokerIdentity", "epochFileCheckpoint", "epochFileCheckpoint.bak"} {
		if err := os.RemoveAll(filepath.Join(m.config.Dir, "store", name)); err != nil {
			t.Fatal(err)
		}
	}
}
