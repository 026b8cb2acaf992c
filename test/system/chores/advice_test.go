//go:build system || long

package chores

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/test/system/harness"
)

// In the chores of this file, one disk still has all acknowledged messages, but no running broker does. They follow the
// advice of "controller show" as an operator would: the remedy first, and the command only if the remedy is not enough.

// replaceDiskOfSuccessor leaves the stopped former master as the only broker with messages.
func replaceDiskOfSuccessor(t *testing.T, g *group, master, successor *broker) {
	if g.peers == nil {
		t.Skip("Apache's controller prints no advice")
	}
	g.handOver(t, master, successor)
	successor.Kill()
	successor.delete(t)
	successor.start(t)
	g.load.start(t)
	g.awaitRefusals(t, successor, 1)
	advice := g.awaitAdvice(t, "in-sync-down")
	if strings.Contains(advice.Remedy, master.Addr) {
		master.start(t)
	}
	// The store of the only in-sync broker is gone, so no remedy can end the wait.
	harness.MustCommand(t, g.peers.Nodes[0], append(strings.Fields(advice.Command)[1:], "--yes")...)
	g.checkNextMaster(t)
}

// unmountAfterLeaderChange gives a new Raft leader the chance to tell a stale slave to follow its dead master. That
// would put the slave into the routes, where it wins against a master with a shorter log.
func unmountAfterLeaderChange(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	slave.Stop()
	g.awaitUnreplicatedMessages(t)
	master.Kill()
	slave.start(t)
	g.awaitRefusals(t, slave, 1)
	g.changeLeader(t)
	g.awaitRefusals(t, slave, 1)
	g.startUnmounted(t, master)
}

// unmountAfterSlaveCrash leaves both logs shorter than they were, although nobody has reset the stores on purpose.
func unmountAfterSlaveCrash(t *testing.T, g *group, master, slave *broker) {
	g.startPair(t, master, slave)
	firstLost := g.awaitMessages(t, 1)
	g.awaitMessages(t, 300) // several seconds' worth, so that heartbeats have reported the first
	slave.Kill()
	slave.loseLogFrom(t, firstLost.offset())
	g.awaitUnreplicatedMessages(t)
	master.Stop()
	slave.start(t)
	g.startUnmounted(t, master)
}

// awaitUnreplicatedMessages waits until the master is the only in-sync broker, and has reported further messages.
func (g *group) awaitUnreplicatedMessages(t *testing.T) {
	t.Helper()
	harness.Eventually(t, time.Minute, "a master without in-sync slaves", func() error {
		record, err := g.record(t)
		if err == nil && len(record.InSync) != 1 {
			return fmt.Errorf("%+v", record)
		}
		return err
	})
	g.awaitMessages(t, 300) // several heartbeats' worth
}

// startUnmounted starts a master without the volume of its commitlog, and restarts it with the volume if the group waits.
func (g *group) startUnmounted(t *testing.T, master *broker) {
	t.Helper()
	mountPoint, volume := filepath.Join(master.config.Dir, "store", "commitlog"), filepath.Join(t.TempDir(), "volume")
	if err := os.Rename(mountPoint, volume); err != nil {
		t.Fatal(err)
	}
	acked := len(g.messages())
	master.start(t)
	g.awaitRefusals(t, master, 2)
	if len(g.messages()) == acked {
		if g.isThisTree() {
			harness.CheckWords(t, g.awaitAdvice(t, api.WaitShorterLog).Remedy, "put the store back")
			g.awaitWaitFor(t, master)
		}
		master.Stop()
		master.delete(t, "commitlog")
		if err := os.Rename(volume, mountPoint); err != nil {
			t.Fatal(err)
		}
		master.start(t)
	}
	g.checkNextMaster(t)
}

// awaitAdvice waits until "controller show" reports a wait with the given cause, and returns it.
func (g *group) awaitAdvice(t *testing.T, cause string) *api.ElectionWait {
	t.Helper()
	var shown api.ReplicaGroup
	harness.Eventually(t, time.Minute, "the wait "+cause, func() error {
		_, output, stderr := harness.Command(t, g.peers.Nodes[0], "controller", "show", groupName, "-o", "json")
		shown = api.ReplicaGroup{}
		if json.Unmarshal([]byte(output), &shown) != nil || shown.Wait == nil || shown.Wait.Cause != cause {
			return fmt.Errorf("controller show printed: %s%s", output, stderr)
		}
		return nil
	})
	t.Logf("advice: %+v", *shown.Wait)
	return shown.Wait
}

// checkNextMaster waits until the group accepts messages again. Its master must have every acknowledged message.
func (g *group) checkNextMaster(t *testing.T) {
	t.Helper()
	g.awaitMessages(t, 1)
	record, err := g.record(t)
	at := slices.IndexFunc(g.brokers, func(b *broker) bool { return b.Addr == record.Addr })
	if at < 0 {
		t.Fatalf("no master in %+v: %v", record, err)
	}
	g.checkMessages(t, g.brokers[at])
}
