//go:build system || long

package chores

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// The chores in this file give the controller a chance to elect a broker that lacks acknowledged messages, or to wait
// although one has them all.

// crashBoth starts a pair and kills it. The broker short loses its last messages, and starts first.
func (g *group) crashBoth(t *testing.T, master, slave, short, intact *broker) {
	const lost = 400 // several seconds' worth, so that heartbeats have reported them
	g.startPair(t, master, slave)
	g.awaitMessages(t, lost)
	master.freeze(t) // it must not report that its slave is gone
	slave.Kill()
	master.Kill()
	acked := g.messages()
	short.loseLogFrom(t, acked[len(acked)-lost].offset())
	g.changeLeader(t)
	short.start(t)
	g.awaitWaitFor(t, intact)
	intact.start(t)
}

func startShorterMasterFirst(t *testing.T, g *group, master, slave *broker) {
	g.crashBoth(t, master, slave, master, slave)
}

// startShorterMasterWith takes a setting with which a broker sends regular heartbeats before it has a role. The master
// stays elected while it is down, so that only its request can show that it has restarted.
func startShorterMasterWith(setting string) chore {
	return func(t *testing.T, g *group, master, slave *broker) {
		master.set(setting)
		slave.set(setting)
		g.crashUnnoticed(t, master, slave, func() {
			slave.Kill()
			acked := g.messages()
			master.loseLogFrom(t, acked[1].offset())
		})
		g.awaitWaitFor(t, slave)
		g.awaitRefusals(t, master, 3)
		slave.start(t)
	}
}

func startShorterSlaveFirst(t *testing.T, g *group, master, slave *broker) {
	g.crashBoth(t, master, slave, slave, master)
}

// startEmptiedMaster stops the slave first, as an operator would, so the master is the only in-sync broker. The slave
// stays down.
func (g *group) startEmptiedMaster(t *testing.T, master, slave *broker) {
	g.startPair(t, master, slave)
	g.awaitMessages(t, 300)
	g.load.stop() // the master would acknowledge further messages alone
	slave.Stop()
	master.Stop()
	master.delete(t, "commitlog")
	master.start(t)
	g.load.start(t)
	g.awaitWaitFor(t, slave)
}

func deleteCommitLog(t *testing.T, g *group, master, slave *broker) {
	g.startEmptiedMaster(t, master, slave)
	slave.start(t)
}

func restartServersDuringWait(t *testing.T, g *group, master, slave *broker) {
	g.startEmptiedMaster(t, master, slave)
	g.restartOneByOne(t)
	g.awaitRefusals(t, master, 4) // outlasts the time that new peers give a master for its first heartbeat
	g.awaitWaitFor(t, slave)
	slave.start(t)
}

// handOver starts a pair, stops the load and the master, and waits until the slave has replaced it.
func (g *group) handOver(t *testing.T, master, successor *broker) {
	g.startPair(t, master, successor)
	g.awaitMessages(t, 300)
	g.load.stop() // the successor would acknowledge further messages alone
	master.Stop()
	harness.Eventually(t, time.Minute, "the successor in the route", func() error {
		response, err := harness.Try(t, g.servers.nameServers[0], rocketmq.RouteOf(groupName))
		if err != nil {
			return err
		}
		return harness.Contains(response.Body, fmt.Sprintf(`"0":%q`, successor.Addr))
	})
}

// emptySuccessor stops the master, and then the slave that has replaced it. That one loses its log, and starts first.
func emptySuccessor(t *testing.T, g *group, master, successor *broker) {
	g.handOver(t, master, successor)
	successor.Stop()
	successor.delete(t, "commitlog")
	successor.start(t)
	g.load.start(t)
	g.awaitWaitFor(t, master)
	if g.isThisTree() {
		harness.CheckWords(t, harness.MustCommand(t, g.peers.Nodes[0], "controller", "show", groupName),
			"start the awaited broker with its store unchanged",
			"if "+successor.Addr+" then stays out of sync, stop it, move its whole store away, and start it")
	}
	master.start(t)
	g.awaitMessages(t, 50)
	if record, err := g.record(t); err != nil {
		t.Fatal(err)
	} else if record.Addr == master.Addr { // a controller that has elected the successor leaves nothing to repair
		replaceStore(t, successor)
	}
}

// stallInsideLargeMessage throttles the replication, and lets the master hang while the slave has half a message. The
// slave cuts that half when it drops the connection after 20 s, so its log shrinks before the master's timeout.
func stallInsideLargeMessage(t *testing.T, g *group, master, slave *broker) {
	const bytesPerSecond, size = 64 << 10, 3 << 20
	master.set("haFlowControlEnable=true", "maxHaTransferByteInSecond="+strconv.Itoa(bytesPerSecond),
		"haMaxTimeSlaveNotCatchup=60000", // keeps the slave in sync on a busy machine
		"controllerHeartBeatTimeoutMills=30000")
	g.startPair(t, master, slave)
	g.load.stop()
	begin := master.logEnd(t)
	if _, err := harness.Try(t, master.Addr, rocketmq.SendMessage(groupName, strings.Repeat("x", size))); err == nil {
		t.Fatal("the large message was acknowledged")
	}
	harness.Eventually(t, time.Minute, "several heartbeats from inside the message", func() error {
		if copied := slave.logEnd(t) - begin; copied < 4*bytesPerSecond || copied >= size {
			return fmt.Errorf("the slave has %d bytes of it", copied)
		}
		return nil
	})
	master.freeze(t)
	g.load.start(t)
	g.awaitMessages(t, 50)
	master.Kill()
	master.start(t)
}

// awaitRefusals waits until a starting broker has asked for its role in vain a number of further times, or has become
// master after all.
func (g *group) awaitRefusals(t *testing.T, b *broker, count int) {
	t.Helper()
	refusals := func() int {
		log, _ := os.ReadFile(filepath.Join(b.config.Dir, "logs", "rocketmqlogs", "broker.log"))
		return bytes.Count(log, []byte("retry times:"))
	}
	want, acked := refusals()+count, len(g.messages())
	harness.Eventually(t, time.Minute, "the broker's requests for its role", func() error {
		if refusals() < want && len(g.messages()) == acked {
			return errors.New("too few")
		}
		return nil
	})
}

// awaitWaitFor waits until all commands say that the election waits for a broker. Other controllers get half a minute
// to elect somebody.
func (g *group) awaitWaitFor(t *testing.T, awaited *broker) {
	t.Helper()
	if !g.isThisTree() {
		began, before := time.Now(), len(g.messages())
		harness.Eventually(t, time.Minute, "an election", func() error {
			if len(g.messages()) == before && time.Since(began) < 30*time.Second {
				return errors.New("no master")
			}
			return nil
		})
		return
	}
	for _, args := range [][]string{{"controller", "show", groupName}, {"doctor"}, {"broker", "explain", groupName}} {
		harness.Eventually(t, time.Minute, "the wait in the output of "+args[0], func() error {
			_, output, _ := harness.Command(t, g.peers.Nodes[0], args...)
			return errors.Join(harness.Contains([]byte(output), "waiting for "+awaited.Addr),
				harness.Contains([]byte(output), "namesrv controller elect "+groupName))
		})
	}
}

// restartBesideStranger adds a broker that keeps the log and the higher epoch of another group, and restarts the pair.
func restartBesideStranger(t *testing.T, g *group, master, slave *broker) {
	const other = "other"
	stranger := g.add(t)
	g.brokers = slices.DeleteFunc(g.brokers, func(b *broker) bool { return b == stranger }) // it never gets in sync
	stranger.config.Name, stranger.config.Topics = other, []string{other}
	for range 2 { // the second start raises its epoch
		stranger.start(t)
		harness.Eventually(t, 2*time.Minute, "a message in the other group", func() error {
			return rocketmq.ErrorOf(harness.Try(t, stranger.Addr, rocketmq.SendMessage(other, "foreign")))
		})
		stranger.Stop()
	}
	g.startPair(t, master, slave)
	stranger.delete(t, "brokerIdentity")
	stranger.config.Name, stranger.config.Topics = groupName, []string{groupName}
	stranger.start(t)
	if err := stranger.AwaitRegistered(harness.Context(t, time.Minute), g.servers.nameServers[0]); err != nil {
		t.Fatal(err)
	}
	slave.Stop()
	master.Stop()
	master.start(t)
	slave.start(t)
}
