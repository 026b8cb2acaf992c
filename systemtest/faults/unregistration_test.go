package faults

import (
	"syscall"
	"testing"
	"time"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

// TestUnregistrationWhileAPeerHangs promises that a broker is removed within three seconds after it has unregistered,
// even if one of the peers hangs. If the hanging peer was the leader, the election of a new one takes additional time.
// The test then starts the broker again, and lets the hanging peer continue. This peer now reads an old request, with
// which the broker unregistered before its restart. This request must not remove the restarted broker.
func TestUnregistrationWhileAPeerHangs(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	for _, role := range []string{"follower", "leader"} {
		t.Run(role, func(t *testing.T) {
			harness.AwaitReady(t, c.Nodes...)
			hanging, others := harness.Leader(t, c)
			limit := 3*time.Second + killedGap
			if role == "follower" {
				hanging, others[0] = others[0], hanging
				limit = 3 * time.Second
			}
			unregisterWhileHanging(t, c, harness.Registrations("hanging-"+role, 1, 2*time.Minute)[0], hanging, others, limit)
		})
	}
}

func unregisterWhileHanging(t *testing.T, c *harness.Cluster, b rocketmq.Registration, hanging *harness.Node, others []*harness.Node, limit time.Duration) {
	conns := registerAt(t, c, b, others...)
	lost := harness.DialTCP(t, hanging.Client) // the newest connection of the broker
	if _, err := harness.Exchange(lost, b.Frame()); err != nil {
		t.Fatal(err)
	}
	harness.Signal(t, hanging, syscall.SIGSTOP)
	stopped := time.Now()
	for i, conn := range conns {
		if err := rocketmq.ErrorOf(conn.Call(harness.Context(t, 3*time.Second), b.Unregister())); err != nil {
			t.Logf("%s does not unregister the broker: %v", others[i].ID, err) // a refused unregistration does not fail the test, because the cluster may have no leader
		}
	}
	if _, err := lost.Write(b.Unregister().Encode()); err != nil { // the request stays in the socket of the hanging peer
		t.Fatal(err)
	}
	lost.Close()
	closeAll(conns)
	checkRemoved(t, b, stopped, limit, others...)

	running := &harness.Cluster{Nodes: others}
	registerAt(t, running, b, others...)
	checkBrokers := harness.WatchBrokers(t, []rocketmq.Registration{b}, running.Clients()...)
	harness.Signal(t, hanging, syscall.SIGCONT)
	harness.AwaitReady(t, c.Nodes...)
	harness.Sleep(t, 2*time.Second)
	checkBrokers()
	harness.AwaitBrokers(t, hanging, time.Second, b)
}

// TestConnectionOutlivesUnregistration promises that a broker is removed soon after its connections have closed, even
// if older connections, over which it has unregistered, are still open. In a RocketMQ broker container, such
// connections stay open because other brokers use them, too.
func TestConnectionOutlivesUnregistration(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	b := harness.Registrations("moves", 1, 2*time.Minute)[0]
	for _, conn := range registerAt(t, c, b, c.Nodes...) {
		harness.MustCall(t, conn, b.Unregister())
	}
	process := registerAt(t, c, b, c.Nodes...)
	died := time.Now()
	closeAll(process)
	checkRemoved(t, b, died, 1500*time.Millisecond, c.Nodes...)
}

// TestUnregistrationRightAfterRegistration promises that an unregistration removes a broker that has registered at
// another peer only milliseconds before.
func TestUnregistrationRightAfterRegistration(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	for _, b := range harness.Registrations("brief", 20, 2*time.Minute) {
		harness.MustCall(t, harness.Dial(t, leader.Client), b.Frame())
		harness.MustCall(t, harness.Dial(t, followers[0].Client), b.Unregister())
		checkRemoved(t, b, time.Now(), time.Second, c.Nodes...)
	}
}

// TestFormerMasterUnregisters promises that an unregistration removes a broker only if it contains both the ID and the
// address of this broker. The master of a group always has the ID 0. Without the check of the address, a former master
// that stops would remove the new master.
func TestFormerMasterUnregisters(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	conn := harness.Dial(t, c.Nodes[0].Client)
	former := harness.Registrations("former", 1, 2*time.Minute)[0]
	master := former
	master.Addr, master.Counter = "239.9.200.2:10911", 2
	slave := master
	slave.ID = 1
	for _, f := range []*rocketmq.Frame{former.Frame(), master.Frame(), former.Unregister(), slave.Unregister()} {
		harness.MustCall(t, conn, f)
	}
	harness.Sleep(t, 500*time.Millisecond)
	for _, n := range c.Nodes {
		if err := harness.Contains(harness.Ask(t, n.Client, rocketmq.RouteOf(former.Topics[0])).Body, `"`+master.Addr+`"`); err != nil {
			t.Errorf("%s: %v", n.ID, err)
		}
	}
}
