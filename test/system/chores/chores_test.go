//go:build system || long

package chores

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// A chore gets two brokers that have yet to be started. The first becomes the master.
type chore func(t *testing.T, g *group, master, slave *broker)

var chores = []struct {
	name    string
	do      chore
	isShort bool // it also runs without NAMESRV_LONG=1
}{
	{"restart of both", restartBoth, true},
	{"restart after a power cut", cutPower, false},
	{"restart before the timeout", restartUnnoticed, true},
	{"restart with fewer messages", restartWithFewerMessages, false},
	{"restart twice without messages", restartTwice, false},
	{"restart beside a stranger", restartBesideStranger, false},
	{"shorter master first", startShorterMasterFirst, false},
	{"shorter slave first", startShorterSlaveFirst, false},
	{"shorter master with skipPreOnline", startShorterMasterWith("skipPreOnline=true"), false},
	{"shorter acting master", startShorterMasterWith("enableSlaveActingMaster=true"), false},
	{"deleted commitlog", deleteCommitLog, false},
	{"rolling restart during a wait", restartServersDuringWait, false},
	{"emptied successor", emptySuccessor, false},
	{"new disk for the successor", replaceDiskOfSuccessor, false},
	{"unmounted volume after a leader change", unmountAfterLeaderChange, false},
	{"unmounted volume after a slave crash", unmountAfterSlaveCrash, false},
	{"stall inside a large message", stallInsideLargeMessage, false},
	{"conversion master first", convertMasterFirst, false},
	{"conversion slave first", convertSlaveFirst, false},
	{"repair", repair, false},
	{"repair after expiry", repairAfterExpiry, false},
	{"another controller", changeController, false},
	{"rolling upgrade", upgradeBrokers, false},
	{"third broker", addThirdBroker, false},
	{"new disk for the slave", replaceDiskOfSlave, false},
	{"new disk for the master", replaceDiskOfMaster, false},
	{"failover before the first message", failOverWhileEmpty, false},
	{"new addresses", moveToNewAddresses, false},
	{"master moved and back", moveMasterAndBack, false},
}

func TestChores(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default, rocketmq.Version(*brokersFlag))
	for _, chore := range chores {
		if !chore.isShort && !harness.Long() {
			continue
		}
		t.Run(chore.name, func(t *testing.T) {
			harness.ParallelJVMs(t)
			g := newGroup(t)
			chore.do(t, g, g.add(t), g.add(t))
			began := time.Now()
			master := g.awaitInSync(t, harness.ShortOrLong(2*time.Minute, 30*time.Second))
			t.Logf("in sync after %v", harness.Since(began))
			g.checkFailover(t, master)
		})
	}
}

func restartBoth(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	slave.Stop()
	master.Stop()
	g.changeLeader(t)
	master.start(t)
	slave.start(t)
}

func cutPower(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	master.freeze(t) // nobody must notice the end of the others
	slave.freeze(t)
	g.restart(t, func() {
		master.Kill()
		slave.Kill()
	})
	master.start(t)
	slave.start(t)
}

// crashUnnoticed starts a pair, and kills and starts the master within its timeout. Its connections stay open.
func (g *group) crashUnnoticed(t *testing.T, master, slave *broker, whileDown func()) {
	var between relays
	master.config.NameServers = between.start(t, g.servers.nameServers)
	master.set("controllerAddr="+strings.Join(between.start(t, g.controllers), ";"),
		"controllerHeartBeatTimeoutMills=120000") // outlasts a start on a busy machine
	g.startPair(t, master, slave)
	g.awaitMessages(t, 100)
	between.hideCloses(true)
	master.Kill()
	whileDown()
	g.changeLeader(t)
	master.start(t)
	between.hideCloses(false)
}

func restartUnnoticed(t *testing.T, g *group, master, slave *broker) {
	g.crashUnnoticed(t, master, slave, func() {})
}

// restartWithFewerMessages moves the master's replication port, so that it asks for its role before the slave can
// reconnect. In the other order, the slave cuts its log without asking any controller.
func restartWithFewerMessages(t *testing.T, g *group, master, slave *broker) {
	g.crashUnnoticed(t, master, slave, func() {
		port, err := rocketmq.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		master.set("haListenPort=" + strconv.Itoa(port))
		acked := g.messages()
		master.loseLogFrom(t, acked[len(acked)-50].offset())
	})
}

func restartTwice(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	g.load.stop()
	slave.Stop()
	for range 2 {
		master.Stop()
		master.start(t)
		if err := master.AwaitRegistered(harness.Context(t, time.Minute), g.servers.nameServers[0]); err != nil {
			t.Fatal(err)
		}
	}
	slave.start(t)
	g.load.start(t)
}

// startPlainPair starts a master and a slave without a controller. They enter controller mode at their next start.
func (g *group) startPlainPair(t *testing.T, master, slave *broker) {
	t.Helper()
	controlled := master.config.Properties
	master.config.Properties = []string{"brokerRole=ASYNC_MASTER"}
	slave.config.Properties = []string{"brokerId=1", "brokerRole=SLAVE"}
	master.start(t)
	slave.start(t)
	g.load.start(t)
	var pool harness.Pool
	defer pool.Close()
	latest := g.awaitMessages(t, 100)
	harness.Eventually(t, 2*time.Minute, "replication", func() error { return lookUp(t.Context(), &pool, slave, latest) })
	master.config.Properties, slave.config.Properties = controlled, controlled
}

func convertMasterFirst(t *testing.T, g *group, master, slave *broker) {
	g.startPlainPair(t, master, slave)
	for _, b := range []*broker{master, slave} {
		b.Stop()
		b.start(t)
	}
}

// convertSlaveFirst leaves the slave without the messages from the time of its restart, so it needs the repair.
func convertSlaveFirst(t *testing.T, g *group, master, slave *broker) {
	g.startPlainPair(t, master, slave)
	slave.Stop()
	g.awaitMessages(t, 50)
	slave.start(t)
	master.Stop()
	g.changeLeader(t)
	master.start(t)
	g.awaitMessages(t, 50)
	replaceStore(t, slave)
}

func upgradeBrokers(t *testing.T, g *group, master, slave *broker) {
	harness.NeedJava(t, rocketmq.V533)
	master.config.Version, slave.config.Version = rocketmq.V533, rocketmq.V533
	g.startPair(t, master, slave)
	for _, b := range []*broker{slave, master} {
		g.awaitInSync(t, 2*time.Minute)
		b.Stop()
		b.config.Version = rocketmq.Default
		b.start(t)
	}
}

func addThirdBroker(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	g.add(t).start(t)
}

func replaceDiskOfSlave(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	replaceStore(t, slave)
}

func replaceDiskOfMaster(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	master.Kill()
	master.delete(t)
	master.start(t)
}

// failOverWhileEmpty is the case of apache/rocketmq#9942.
func failOverWhileEmpty(t *testing.T, g *group, master, slave *broker) {
	master.start(t)
	slave.start(t)
	first := g.awaitRecord(t, 2*time.Minute)
	first.Kill()
	g.load.start(t)
	g.awaitMessages(t, 50)
	first.start(t)
}

// moveToNewAddresses restarts both brokers as containers do.
func moveToNewAddresses(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	slave.Stop()
	master.Stop()
	for _, b := range []*broker{master, slave} {
		b.config.Port = 0
		b.start(t)
	}
}

func moveMasterAndBack(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	for _, id := range []int{2, 1} {
		g.awaitInSync(t, 2*time.Minute)
		g.load.stop() // as the manual advises, because Apache's controller does not wait for the last messages
		harness.Eventually(t, time.Minute, "the move", func() error {
			response, err := harness.Try(t, g.controllers[0], rocketmq.GroupMember{Cluster: "DefaultCluster", Group: groupName, ID: id}.Elect(true))
			return rocketmq.ErrorOf(response, err)
		})
		g.load.start(t)
	}
}

// changeController follows "Leave the controller" in docs/reference/controller.md. The peers, which have forgotten the
// group by then, also play the other controller.
func changeController(t *testing.T, g *group, master, slave *broker) {
	if !g.isThisTree() {
		t.Skip("needs the commands of this tree")
	}
	peer := g.peers.Nodes[0]
	g.startPair(t, master, slave)
	harness.MustCommand(t, peer, "broker", "drain", groupName, "--wait", "--yes")
	acked := g.messages()
	var pool harness.Pool
	defer pool.Close()
	harness.Eventually(t, time.Minute, "replication", func() error {
		return lookUp(t.Context(), &pool, slave, acked[len(acked)-1])
	})
	slave.Stop()
	master.Stop()
	harness.Eventually(t, time.Minute, "controller clean", func() error {
		if code, _, stderr := harness.Command(t, peer, "controller", "clean", groupName, "--yes"); code != 0 {
			return errors.New(stderr)
		}
		return nil
	})
	for _, b := range []*broker{master, slave} {
		b.delete(t, "brokerIdentity", "epochFileCheckpoint", "epochFileCheckpoint.bak")
		b.start(t)
	}
	harness.MustCommand(t, peer, "broker", "undrain", groupName, "--yes")
}
