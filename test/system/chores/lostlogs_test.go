//go:build system || long

package chores

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// The chores in this file give the controller a chance to elect a broker that lacks acknowledged messages.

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
		harness.Eventually(t, time.Minute, "the master's third request", func() error {
			log, _ := os.ReadFile(filepath.Join(master.config.Dir, "logs", "rocketmqlogs", "broker.log"))
			return harness.Contains(log, "retry times:3")
		})
		slave.start(t)
	}
}

func startShorterSlaveFirst(t *testing.T, g *group, master, slave *broker) {
	g.crashBoth(t, master, slave, slave, master)
}

// deleteCommitLog stops the slave first, as an operator would, so the master is the only in-sync broker.
func deleteCommitLog(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	g.awaitMessages(t, 300)
	g.load.stop() // the master would acknowledge further messages alone
	slave.Stop()
	master.Stop()
	master.delete(t, "commitlog")
	master.start(t)
	g.load.start(t)
	g.awaitWaitFor(t, slave)
	slave.start(t)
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
