//go:build system || long

package faults

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestUncommittedChangeAfterARestart promises that a change which only a leader has logged is never confirmed. It is lost
// with the copy when that peer restarts alone. When the peer has rejoined the others, all give the same responses.
func TestUncommittedChangeAfterARestart(t *testing.T) {
	harness.Parallel(t)
	c := harness.PrepareCluster(t)
	leader, followers := c.Nodes[0], c.Nodes[1:]
	leader.AddFlags("--raft-profile", "wan") // so that it still leads when the change arrives, even on a busy machine
	harness.StartAll(t, c)
	harness.MakeLeader(t, c, leader)
	broker := harness.Registrations("lost", 1, 2*time.Minute)[0]
	conn := harness.Dial(t, leader.Client)
	harness.MustCall(t, conn, broker.Frame())
	// A registration would not be logged, because it first needs a read index.
	change := &rocketmq.Frame{Code: rocketmq.CodeRegisterTopic, Fields: map[string]string{"topic": "never-committed"},
		Body: fmt.Appendf(nil, `{"queueDatas":[{"brokerName":%q,"perm":6,"readQueueNums":8,"writeQueueNums":8,"topicSysFlag":0}]}`, broker.Broker)}
	check := func(n *harness.Node, code int) {
		t.Helper()
		known, lost := harness.Query(t, n.Client, rocketmq.RouteOf(broker.Topics[0])), harness.Query(t, n.Client, rocketmq.RouteOf("never-committed"))
		if !strings.Contains(string(known.Body), broker.Addr) || lost.Code != code {
			t.Errorf("%s: the committed topic: %+v; the other one: %+v", n.ID, known, lost)
		}
	}

	(&harness.Cluster{Nodes: followers}).Kill()
	if response, err := conn.Call(harness.Context(t, 30*time.Second), change); rocketmq.ErrorOf(response, err) == nil && !harness.IsFromIsolatedPeer(response) {
		t.Fatal("a change was confirmed without a majority")
	}
	if harness.Metric(t, leader, harness.MetricLogIndex) <= harness.Metric(t, leader, harness.MetricAppliedIndex) {
		t.Fatal("the leader has not logged the change")
	}
	if response, err := harness.Try(t, leader.Client, rocketmq.RouteOf("never-committed")); err == nil && !harness.IsFromIsolatedPeer(response) {
		t.Errorf("the route was confirmed without a majority: %+v", response)
	}
	c.Kill()
	leader.AddFlags("--raft-profile", "lan")
	harness.Start(t, leader)
	check(leader, rocketmq.SystemError)

	harness.Signal(t, leader, syscall.SIGSTOP) // its longer log would win the election
	harness.StartAll(t, &harness.Cluster{Nodes: followers})
	harness.Put(t, followers[0].Client, "after", "1")
	harness.Signal(t, leader, syscall.SIGCONT)
	harness.AwaitReady(t, c.Nodes...)
	check(leader, rocketmq.TopicNotExist)
	harness.SameResponses(t, c.Clients(), broker.Topics)
}
