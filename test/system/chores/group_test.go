//go:build system || long

package chores

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const groupName = "chores" // also the name of its topic

// group is the brokers that a chore works on, with their servers and their load.
type group struct {
	*servers
	load
	brokers []*broker // those that must be in sync after the chore
}

func newGroup(t *testing.T) *group {
	s := startServers(t)
	return &group{servers: s, load: load{nameServers: s.nameServers}}
}

// add returns a new broker with the settings of docs/failover.md, which has yet to be started.
func (g *group) add(t *testing.T) *broker {
	b := &broker{config: rocketmq.BrokerConfig{
		Version: rocketmq.Version(*brokersFlag), Name: groupName, Topics: []string{groupName},
		NameServers: g.servers.nameServers, Dir: t.TempDir(),
	}}
	b.set("enableControllerMode=true", "controllerAddr="+strings.Join(g.controllers, ";"),
		"allAckInSyncStateSet=true", "haSendHeartbeatInterval=1500")
	g.brokers = append(g.brokers, b)
	return b
}

// startPair starts a master and a slave, and waits until both have messages.
func (g *group) startPair(t *testing.T, master, slave *broker) {
	t.Helper()
	master.start(t)
	g.load.start(t)
	g.awaitMessages(t, 1)
	slave.start(t)
	g.awaitInSync(t, 2*time.Minute)
	g.awaitMessages(t, 100)
}

// record returns what the controller knows about the group.
func (g *group) record(t *testing.T) (rocketmq.Elected, error) {
	response, err := harness.Try(t, g.controllers[0], rocketmq.GroupMember{Group: groupName}.Info())
	if err := rocketmq.ErrorOf(response, err); err != nil {
		return rocketmq.Elected{}, err
	}
	return rocketmq.ElectedIn(response)
}

// awaitRecord waits until the controller lists all brokers as in sync, and returns the master.
func (g *group) awaitRecord(t *testing.T, limit time.Duration) (master *broker) {
	t.Helper()
	harness.Eventually(t, limit, "all brokers in sync", func() error {
		record, err := g.record(t)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(g.brokers, func(b *broker) bool { return b.Addr == record.Addr })
		if at < 0 || len(record.InSync) != len(g.brokers) {
			return fmt.Errorf("%+v", record)
		}
		master = g.brokers[at]
		return nil
	})
	return master
}

// awaitInSync is like awaitRecord, but first waits until all brokers have a new message, because the record can be stale.
func (g *group) awaitInSync(t *testing.T, limit time.Duration) (master *broker) {
	t.Helper()
	began := time.Now()
	latest := g.awaitMessages(t, 2) // the first may have been sent earlier
	var pool harness.Pool
	defer pool.Close()
	for _, b := range g.brokers {
		harness.Eventually(t, limit-time.Since(began), "replication", func() error {
			return lookUp(t.Context(), &pool, b, latest)
		})
	}
	return g.awaitRecord(t, limit-time.Since(began))
}

// checkFailover kills the master. Its successor must have every acknowledged message.
func (g *group) checkFailover(t *testing.T, master *broker) {
	t.Helper()
	master.Kill()
	g.awaitMessages(t, 10)
	g.load.stop()
	g.brokers = slices.DeleteFunc(g.brokers, func(b *broker) bool { return b == master })
	g.checkMessages(t, g.awaitRecord(t, 2*time.Minute))
}

// checkMessages fails the test unless a broker has every message that has been acknowledged so far.
func (g *group) checkMessages(t *testing.T, b *broker) {
	t.Helper()
	pool := harness.Pool{Timeout: time.Minute}
	defer pool.Close()
	acked := g.messages()
	var missing []error
	for _, m := range acked {
		if err := lookUp(t.Context(), &pool, b, m); err != nil {
			missing = append(missing, err)
		}
	}
	if len(missing) > 0 {
		t.Fatalf("%d of %d acknowledged messages are lost, first: %v", len(missing), len(acked), missing[0])
	}
	t.Logf("%d messages acknowledged, none lost", len(acked))
}

// awaitDoctor waits until doctor does or does not report a group without an in-sync slave, and returns its output.
func (g *group) awaitDoctor(t *testing.T, wantFinding bool) (output string) {
	t.Helper()
	harness.Eventually(t, 4*time.Minute, "the expected report", func() error {
		_, output, _ = harness.Command(t, g.peers.Nodes[0], "doctor", "-o", "json")
		if strings.Contains(output, `"no-in-sync-slave"`) != wantFinding {
			return fmt.Errorf("doctor printed: %s", output)
		}
		return nil
	})
	return output
}
