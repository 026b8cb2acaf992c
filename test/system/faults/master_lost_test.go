//go:build system || long

package faults

import (
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestMasterLost promises that the cluster elects a new master for a broker group when its master is killed, even if
// the leader of the cluster is killed at the same moment. No acknowledged message may be lost. The long form of the
// test also stops and pauses masters. It allows one kind of loss: messages that a resumed master acknowledged alone,
// according to its own log. For comparison, it prints how long the controller of RocketMQ 5.5.1 takes.
func TestMasterLost(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", withController))
	ours := harness.StartBrokerGroup(t, 2, c.Clients(), c.Clients())
	for range harness.ShortOrLong(1, 5) {
		leader, _ := harness.Leader(t, c)
		leader.Kill()
		ours.Controllers = c.Clients(leader)
		ours.Lose(t, "killed together with the leading peer", syscall.SIGKILL, ours.Controllers...)
		harness.Start(t, leader)
	}
	if !harness.Long() {
		ours.Check(t)
		return
	}
	loseMasters(t, ours, c.Clients())
	pauseMasters(t, c)
	s, err := rocketmq.StartStock(harness.Context(t, time.Minute), rocketmq.StockConfig{Dir: t.TempDir(), Controller: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Kill)
	t.Log("the controller of RocketMQ 5.5.1:")
	loseMasters(t, harness.StartBrokerGroup(t, 2, []string{s.Addr}, []string{s.Controller}), []string{s.Addr})
}

// pauseMasters pauses and resumes the master of a group of three. With minInSyncReplicas=2, the resumed master can lose
// only the messages that it was storing when it dropped its last slave.
func pauseMasters(t *testing.T, c *harness.Cluster) {
	t.Helper()
	group := harness.StartBrokerGroup(t, 3, c.Clients(), c.Clients())
	for range 3 {
		group.Lose(t, "paused, in a group of three", syscall.SIGSTOP, c.Clients()...)
	}
	group.Check(t)
}

func loseMasters(t *testing.T, p *harness.BrokerGroup, nameServers []string) {
	t.Helper()
	lose := func(how string, sig syscall.Signal) {
		harness.Sleep(t, 10*time.Second) // a broker that has just returned indexes its messages before it can act as the master
		p.Lose(t, how, sig, nameServers...)
	}
	for range 5 {
		lose("killed", syscall.SIGKILL)
	}
	lose("stopped", syscall.SIGTERM)
	lose("paused", syscall.SIGSTOP)
	p.Check(t)
}
