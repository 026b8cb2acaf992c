//go:build long

package hosts

import (
	"errors"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestControllerOfApachesFile starts a broker that cannot resolve the host name of the server (apache/rocketmq#6435).
func TestControllerOfApachesFile(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	h := harness.StartHosts(t, "unknown-to-brokers")["unknown-to-brokers"]
	serve(t, h, "enableControllerInNamesrv=true\ncontrollerDLegerPeers=n0-127.0.0.1:9878\ncontrollerDLegerSelfId=n0\n")
	b := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "a", NameServers: []string{h.Address + ":9876"}, Host: h.Address, Netns: h.Netns,
		Properties: []string{"enableControllerMode=true", "controllerAddr=127.0.0.1:9878"}})
	if err := b.AwaitRegistered(harness.Context(t, startLimit), h.Address+":9876"); err != nil {
		t.Fatal(err)
	}
}

// TestMachineWithActingMasterIsReset is apache/rocketmq#9711: the new master waits until request 901 ceases to name its former self.
func TestMachineWithActingMasterIsReset(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	n := harness.StartNode(t, "n1", "-c", harness.WriteFile(t, "namesrv.conf", "supportActingMaster=true"))
	config := func(id int, role string) rocketmq.BrokerConfig {
		host := []string{"127.0.0.2", "127.0.0.1"}[id] // on the same address, the master would take its slave for its former self
		return rocketmq.BrokerConfig{Name: "a", ID: id, Host: host, NameServers: []string{n.Client}, Properties: []string{
			"enableSlaveActingMaster=true", "totalReplicas=2", "brokerRole=" + role,
			"timerWheelEnable=true", // a returning master waits for the timer checkpoint of its slave
		}}
	}
	master := harness.StartBroker(t, config(0, "ASYNC_MASTER"))
	isRegistered := func(b *rocketmq.Broker) {
		if err := b.AwaitRegistered(harness.Context(t, 2*time.Minute), n.Client); err != nil {
			t.Fatal(err)
		}
	}
	isRegistered(master)
	isRegistered(harness.StartBroker(t, config(1, "SLAVE")))

	n.Kill()
	master.Kill()
	began := time.Now()
	harness.Start(t, n)
	master, err := master.Restart(harness.Context(t, startLimit))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(master.Kill)
	// The limit applies to the removal, because the start of the new master's JVM depends on the machine's load.
	if took := awaitRemoval(t, n).Sub(began); took > 20*time.Second {
		t.Errorf("the former master was removed after %v", took)
	}
	isRegistered(master)
}

// awaitRemoval returns the time at which a server has logged its first removal of a broker.
func awaitRemoval(t *testing.T, n *harness.Node) (at time.Time) {
	t.Helper()
	harness.Eventually(t, startLimit, "the removal of a broker", func() (err error) {
		for line := range strings.Lines(harness.Log(t, n)) {
			if strings.Contains(line, "broker removed") {
				at, err = time.Parse("2006-01-02T15:04:05.000Z0700", strings.Fields(line)[0])
				return err
			}
		}
		return errors.New("none is in the log")
	})
	return at
}
