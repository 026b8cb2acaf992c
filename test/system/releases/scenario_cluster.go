package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"syscall"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// handOverJournal registers new topics at the first peer while the others are paused.
func (s *scenario) handOverJournal(c *harness.Cluster) {
	signalOthers := func(signal syscall.Signal) {
		for _, n := range c.Nodes[1:] {
			s.err = cmp.Or(s.err, n.Process().Signal(signal))
		}
	}
	b := s.broker("journaled", ownHost)
	s.register(ownHost, b, "a", "b")
	signalOthers(process.SIGSTOP)
	s.await(func() error {
		if s.try(ownHost, rocketmq.RouteOf(topicOf(b, "a"))).Remark == "" {
			return errors.New("the peer has not noticed that it is alone")
		}
		return nil
	})
	s.register(ownHost, b, "a", "b", "late")
	signalOthers(process.SIGCONT)
	s.await(func() error {
		return rocketmq.ErrorOf(rocketmq.Query(s.ctx, c.Nodes[1].Client, rocketmq.RouteOf(topicOf(b, "late"))))
	})
	s.await(func() error { return c.AwaitReady(s.ctx) })
}

// missMember pauses the last peer until the history has its outage.
func (s *scenario) missMember(c *harness.Cluster) {
	missed := c.Nodes[len(c.Nodes)-1]
	awaitEvent := func(title string) {
		s.await(func() error {
			events, err := call(s.ctx, s.node, http.MethodGet, "/v1/events?kind=outage", nil)
			return cmp.Or(err, harness.Contains(events, missed.ID+title))
		})
	}
	s.err = cmp.Or(s.err, missed.Process().Signal(process.SIGSTOP))
	awaitEvent(" became unreachable")
	s.err = cmp.Or(s.err, missed.Process().Signal(process.SIGCONT))
	awaitEvent(" is reachable again")
	s.await(func() error { return c.AwaitReady(s.ctx) })
}

// changeMembers adds a peer to the cluster, changes its role, removes it again, and transfers the leadership.
func (s *scenario) changeMembers(c *harness.Cluster, binary, dir string) {
	guest, err := newRecordedNode(binary, "guest", dir)
	if s.err = cmp.Or(s.err, err); s.err != nil {
		return
	}
	guest.AddFlags("--bootstrap-expect", "0")
	s.err = guest.Launch()
	defer guest.Kill()
	s.await(func() error {
		_, err := guest.Scrape(s.ctx)
		return err
	})
	s.admit(guest)
	s.admin(http.MethodDelete, "/v1/members/guest", "")
	s.admin(http.MethodPost, "/v1/leader", `{"to":""}`)
	s.await(func() error { return c.AwaitReady(s.ctx) })
	s.await(func() error {
		events, err := call(s.ctx, s.node, http.MethodGet, "/v1/events?kind=leader", nil)
		if err == nil && !bytes.Contains(events, []byte(`"title"`)) {
			err = errors.New("the history lacks the election")
		}
		return err
	})
}

// admit joins a running peer to the cluster as a replica, and then promotes and demotes it.
func (s *scenario) admit(guest *harness.Node) {
	s.admin(http.MethodPost, "/v1/members", fmt.Sprintf(`{"id":%q,"address":%q,"replica":true}`, guest.ID, guest.Peer))
	s.await(func() error { return guest.Ready(s.ctx) })
	for _, verb := range []string{"promote", "demote"} {
		s.await(func() error {
			_, err := call(s.ctx, s.node, http.MethodPost, "/v1/members/"+guest.ID+"/"+verb, nil)
			return err
		})
	}
}

// forceSnapshots writes until all peers have a snapshot of everything that the scenario has done so far.
func (s *scenario) forceSnapshots(c *harness.Cluster) {
	if s.err != nil {
		return
	}
	played, err := s.node.Metric(s.ctx, harness.MetricAppliedIndex)
	s.err = cmp.Or(err, harness.OutgrowLog(s.ctx, s.node, 1))
	for _, n := range c.Nodes {
		s.await(func() error {
			index, err := n.Metric(s.ctx, "namesrv_raft_snapshot_index")
			if err == nil && index < played {
				err = fmt.Errorf("%s has no snapshot", n.ID)
			}
			return err
		})
	}
	s.must(ownHost, rocketmq.DeleteKV("ballast", "0"))
}
