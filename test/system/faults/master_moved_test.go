//go:build system || long

package faults

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// lossWarning is what the command and the history say if the old master has not confirmed that it has stepped down.
const lossWarning = "messages may have been lost"

// TestMasterMoved promises that a planned change of the master loses no acknowledged message, although producers keep
// sending to the old master, and the slave is paused once. The median time without a master that accepts messages is below one second.
func TestMasterMoved(t *testing.T) {
	if !harness.Long() { // beside the long forms of other tests, mqadmin uses up its 3 s before it has connected
		harness.ParallelJVMs(t)
	}
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", withController))
	g := harness.StartBrokerGroup(t, 2, c.Clients(), c.Clients())
	g.Send(t, 32, 1<<10)
	moveToPausedSlave(t, c.Nodes[0], g, 500*time.Millisecond)
	g.Send(t, 4, 0)
	moveMasters(t, c, g)
}

// moveToPausedSlave pauses the slave, and elects it 0.1 s later. The command must move the master, or say that it has not.
// The result gap is the longest time without an acknowledged message.
func moveToPausedSlave(t *testing.T, at *harness.Node, g *harness.BrokerGroup, pause time.Duration) (moved bool, gap time.Duration) {
	t.Helper()
	master, slave := g.Pair(t)
	id, began := slaveID(t, g), time.Now()
	if pause > 0 {
		signalBroker(t, slave, syscall.SIGSTOP)
		time.AfterFunc(pause, func() { _ = slave.Signal(syscall.SIGCONT) })
		harness.Sleep(t, 100*time.Millisecond) // part of the fault: messages pile up at the master
	}
	code, stdout, stderr := harness.Command(t, at, "controller", "elect", g.Name(), id)
	took := harness.Since(began)
	if strings.Contains(stderr, lossWarning) {
		t.Errorf("a warning although the old master runs: %s", stderr)
	}
	if code == 0 {
		master = slave
	} else {
		harness.CheckWords(t, stderr, "Failed to elect a new master")
	}
	gap = g.AwaitMessageAt(t, master, began)
	t.Logf("pause of %v: no message for %v, exit code %d after %v: %s", pause, gap, code, took, strings.TrimSpace(stdout+stderr))
	return code == 0, gap
}

func signalBroker(t *testing.T, b *rocketmq.Broker, sig syscall.Signal) {
	t.Helper()
	if err := b.Signal(sig); err != nil {
		t.Fatal(err)
	}
}

// moveMasters swaps the roles of two brokers several times. It sends the commands to all peers in turn, and uses
// mqadmin for every tenth of them.
func moveMasters(t *testing.T, c *harness.Cluster, g *harness.BrokerGroup) {
	t.Helper()
	var gaps, catchUps []time.Duration
	for i := range harness.ShortOrLong(2, 20) {
		at := c.Nodes[i%len(c.Nodes)]
		_, next := g.Pair(t)
		id, began := slaveID(t, g), time.Now()
		if i%10 == 1 {
			out := harness.MQAdmin(t, rocketmq.Default, "electMaster", "-a", at.Client, "-c", "DefaultCluster", "-bn", g.Name(), "-b", id)
			harness.CheckWords(t, out, "#BrokerMasterAddr\t"+next.Addr)
		} else if code, stdout, stderr := harness.Command(t, at, "controller", "elect", g.Name(), id); code != 0 || strings.Contains(stdout+stderr, lossWarning) {
			t.Fatalf("change %d: exit code %d: %s%s", i, code, stdout, stderr)
		}
		elected := time.Now()
		gaps = append(gaps, g.AwaitMessageAt(t, next, began))
		g.AwaitInSync(t)
		catchUps = append(catchUps, harness.Since(elected))
	}
	g.Check(t)
	if history := historySince(t, c.Nodes[0], time.Time{}); strings.Contains(history, lossWarning) {
		t.Errorf("a warning in the history:\n%s", history)
	}
	t.Logf("%d changes: no message acknowledged for %v (median, at most %v), old master in sync after %v (median, at most %v)",
		len(gaps), median(gaps), slices.Max(gaps), median(catchUps), slices.Max(catchUps))
	if harness.Long() && median(gaps) >= time.Second { // two changes on a busy machine say little about the median
		t.Errorf("times without an acknowledged message: %v, want a median below one second", gaps)
	}
}

// slaveID returns the ID of the slave in a group of two brokers.
func slaveID(t *testing.T, g *harness.BrokerGroup) string {
	t.Helper()
	e := g.AwaitInSync(t)
	return strconv.Itoa(e.InSync[slices.IndexFunc(e.InSync, func(id int) bool { return id != e.Master })])
}

// historySince returns the events that a peer has recorded since the given time, as text.
func historySince(t *testing.T, n *harness.Node, since time.Time) string {
	t.Helper()
	client, err := n.AdminClient()
	if err != nil {
		t.Fatal(err)
	}
	events, err := client.Events(harness.Context(t, 10*time.Second), api.EventFilter{Since: since})
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%+v", events)
}

func median(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)/2]
}
