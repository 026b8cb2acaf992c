//go:build system || long

package faults

import (
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestUnregistrationWhileAPeerHangs promises that a broker is removed within three seconds after it has unregistered,
// even if one of the peers hangs. If the hanging peer was the leader, the election of a new one takes additional time.
// The test then starts the broker again, and lets the hanging peer continue. This peer now reads an old request, with
// which the broker unregistered before its restart. This request must not remove the restarted broker.
//
// Known fault (apache/rocketmq#11043): a timeout, a closed connection or a late unregistration removes a broker
// that has registered again.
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
