//go:build long

package faults

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestMasterMovedWithKeys promises the same as [TestMasterMoved] for brokers that check keys.
func TestMasterMovedWithKeys(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t, append(harness.BrokerKeyFlags(t), "-c", harness.WriteFile(t, "namesrv.properties", withController))...)
	moveMasters(t, c, harness.StartBrokerGroupWithKeys(t, 2, c.Clients(), c.Clients()))
}

// TestSwitchoverInterrupted promises that a broker group gets one master within 15 s, and loses no acknowledged message,
// if the leader or the chosen broker is killed before or after the old master has stepped down. An old master that
// hangs or is killed delays the election by at most 5 s, and the command and the history warn of lost messages.
func TestSwitchoverInterrupted(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", withController))
	g := harness.StartBrokerGroup(t, 2, c.Clients(), c.Clients())
	for range 2 {
		killLeaderInSwitchover(t, c, g)
		killChosenInSwitchover(t, c, g)
	}
	killAfterStepDown(t, c, g)
	g.Check(t) // stops the producers, because a paused master may lose messages when it continues
	electBesidePausedMaster(t, c, g)
	killOldInSwitchover(t, c, g)
	g.Check(t)
}

// switchover is a planned change of the master between its two steps.
type switchover struct {
	old, chosen *rocketmq.Broker
	command     *process.Process // namesrv controller elect
	began       time.Time
}

// beginSwitchover pauses the master, so that it cannot confirm, and asks a peer to elect the slave. It returns when the
// first step is in the history, and checks that no peer names the new master yet.
func beginSwitchover(t *testing.T, c *harness.Cluster, g *harness.BrokerGroup, at *harness.Node) switchover {
	t.Helper()
	var h switchover
	h.old, h.chosen = g.Pair(t)
	args := []string{"controller", "elect", g.Name(), slaveID(t, g), "--admin", "http://" + at.Admin}
	signalBroker(t, h.old, syscall.SIGSTOP)
	h.began = time.Now()
	var err error
	if h.command, err = process.Start(process.Config{Path: harness.Binary(t), Args: args, Dir: t.TempDir()}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.command.Kill)
	harness.Eventually(t, 10*time.Second, "the handover in the history", func() error {
		return harness.Contains([]byte(historySince(t, at, h.began)), "is to become master of "+g.Name())
	})
	for _, addr := range c.Clients() {
		if err := namesMaster(t, addr, g, h.old); err != nil {
			t.Fatalf("%v after the command began: %v", harness.Since(h.began), err)
		}
	}
	return h
}

// result waits until the command has ended, and returns its exit code and all that it has printed.
func (h switchover) result(t *testing.T) (code int, output string) {
	t.Helper()
	code, err := h.command.ExitCode(harness.Context(t, time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	return code, strings.TrimSpace(h.command.Stdout() + h.command.Stderr())
}

func killLeaderInSwitchover(t *testing.T, c *harness.Cluster, g *harness.BrokerGroup) {
	t.Helper()
	leader, followers := harness.Leader(t, c)
	g.Controllers = c.Clients(leader)
	h := beginSwitchover(t, c, g, followers[0])
	leader.Kill()
	signalBroker(t, h.old, syscall.SIGCONT)
	took := h.awaitMaster(t, g, h.chosen)
	if rocketmq.ErrorOf(harness.Try(t, h.old.Addr, rocketmq.SendMessage(g.Name(), "to the old master"))) == nil {
		t.Error("the old master accepts messages, too")
	}
	code, output := h.result(t)
	t.Logf("leader killed: the new master accepts messages after %v; exit code %d: %s", took, code, output)
	harness.Start(t, leader)
	harness.AwaitReady(t, c.Nodes...)
	g.Controllers = c.Clients()
}

func killChosenInSwitchover(t *testing.T, c *harness.Cluster, g *harness.BrokerGroup) {
	t.Helper()
	h := beginSwitchover(t, c, g, c.Nodes[0])
	h.chosen.Kill()
	signalBroker(t, h.old, syscall.SIGCONT)
	took := h.awaitMaster(t, g, h.old)
	code, output := h.result(t)
	if code == 0 {
		t.Errorf("the command has succeeded although the chosen broker is dead: %s", output)
	}
	t.Logf("chosen broker killed: the old master accepts messages after %v; exit code %d: %s", took, code, output)
	g.Restart(t, h.chosen, c.Clients()...)
}

// stepDown lets the old master step down while the chosen broker is paused, so that the leader waits for the end of its log.
func (h switchover) stepDown(t *testing.T, g *harness.BrokerGroup) {
	t.Helper()
	signalBroker(t, h.chosen, syscall.SIGSTOP)
	signalBroker(t, h.old, syscall.SIGCONT)
	harness.Eventually(t, 10*time.Second, "the old master of "+g.Name()+" is a slave", func() error {
		response, err := harness.Try(t, h.old.Addr, &rocketmq.Frame{Code: 26}) // GET_BROKER_CONFIG
		if err != nil {
			return err
		}
		return harness.Contains(response.Body, "brokerRole=SLAVE")
	})
}

func killAfterStepDown(t *testing.T, c *harness.Cluster, g *harness.BrokerGroup) {
	t.Helper()
	leader, followers := harness.Leader(t, c)
	g.Controllers = c.Clients(leader)
	h := beginSwitchover(t, c, g, followers[0])
	h.stepDown(t, g)
	leader.Kill()
	signalBroker(t, h.chosen, syscall.SIGCONT)
	code, output := h.result(t)
	gap := g.AwaitMessageAt(t, h.chosen, h.began)
	if t.Logf("leader killed after the step-down: no message for %v; exit code %d: %s", gap, code, output); gap > 15*time.Second {
		t.Error("want a master within 15 s")
	}
	harness.Start(t, leader)
	harness.AwaitReady(t, c.Nodes...)
	g.Controllers = c.Clients()

	h = beginSwitchover(t, c, g, leader)
	h.stepDown(t, g)
	h.chosen.Kill()
	t.Logf("chosen broker killed after the step-down: the old master accepts messages after %v", h.awaitMaster(t, g, h.old))
	h.result(t)
	g.Restart(t, h.chosen, c.Clients()...)
}

func killOldInSwitchover(t *testing.T, c *harness.Cluster, g *harness.BrokerGroup) {
	t.Helper()
	for _, hasSteppedDown := range []bool{false, true} {
		h := beginSwitchover(t, c, g, c.Nodes[0])
		if hasSteppedDown {
			h.stepDown(t, g)
		}
		h.old.Kill()
		signalBroker(t, h.chosen, syscall.SIGCONT)
		harness.Eventually(t, 15*time.Second-harness.Since(h.began), "a writable master", func() error {
			return rocketmq.ErrorOf(harness.Try(t, h.chosen.Addr, rocketmq.SendMessage(g.Name(), "to the new master")))
		})
		t.Logf("old master killed (stepped down: %t): a writable master after %v", hasSteppedDown, harness.Since(h.began))
		_, output := h.result(t)
		harness.CheckWords(t, output, lossWarning)
		g.Restart(t, h.old, c.Clients()...)
	}
}

func electBesidePausedMaster(t *testing.T, c *harness.Cluster, g *harness.BrokerGroup) {
	t.Helper()
	h := beginSwitchover(t, c, g, c.Nodes[0])
	code, output := h.result(t)
	took := harness.Since(h.began)
	t.Logf("old master paused: exit code %d after %v: %s", code, took, output)
	if code != 0 || took > 5*time.Second {
		t.Error("want exit code 0 within 5 s")
	}
	if err := namesMaster(t, c.Nodes[0].Client, g, h.chosen); err != nil {
		t.Error(err)
	}
	harness.CheckWords(t, output, lossWarning)
	harness.CheckWords(t, historySince(t, c.Nodes[0], h.began), lossWarning)
	signalBroker(t, h.old, syscall.SIGCONT)
}

// awaitMaster fails the test unless, within 15 s after the command began, all controllers name a broker as the master
// and it acknowledges a message. It returns how long this took.
func (h switchover) awaitMaster(t *testing.T, g *harness.BrokerGroup, master *rocketmq.Broker) time.Duration {
	t.Helper()
	const limit = 15 * time.Second
	for _, addr := range g.Controllers {
		harness.Eventually(t, limit, "the master", func() error { return namesMaster(t, addr, g, master) })
	}
	g.AwaitMessageAt(t, master, h.began)
	took := harness.Since(h.began)
	if took > limit {
		t.Errorf("a master after %v, want at most %v", took, limit)
	}
	return took
}

// namesMaster returns an error unless a controller answers the poll of a broker with the given master.
func namesMaster(t *testing.T, controller string, g *harness.BrokerGroup, master *rocketmq.Broker) error {
	t.Helper()
	response, err := harness.Try(t, controller, rocketmq.GroupMember{Group: g.Name()}.Info())
	if err = rocketmq.ErrorOf(response, err); err != nil {
		return err
	}
	e, err := rocketmq.ElectedIn(response)
	if err == nil && e.Addr != master.Addr {
		err = fmt.Errorf("%s answers %+v, want the master %s", controller, e, master.Addr)
	}
	return err
}
