package main

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// replica returns a broker in controller mode with an address at the given host.
func (s *scenario) replica(group string, id int, host string) rocketmq.GroupMember {
	return rocketmq.GroupMember{Cluster: s.round, Group: s.round + "-" + group, ID: id, Addr: s.addr(host)}
}

// join makes a broker a live member of its group at the controller.
func (s *scenario) join(host string, r rocketmq.GroupMember) {
	s.must(host, r.Claim())
	s.must(host, r.Register())
	s.must(host, r.Heartbeat(0, 0, 10*time.Minute))
}

// keepBeating sends the heartbeats of a member until the result is called.
func (s *scenario) keepBeating(host string, r rocketmq.GroupMember) (stop func()) {
	ctx, stop := context.WithCancel(s.ctx)
	conn := s.conns[host]
	go func() {
		for conn != nil {
			select {
			case <-time.After(500 * time.Millisecond):
				_, _ = conn.Call(ctx, r.Heartbeat(0, 0, 10*time.Minute)) // after an error, the election fails
			case <-ctx.Done():
				return
			}
		}
	}()
	return stop
}

// elected returns what the controller knows about the group of a broker.
func (s *scenario) elected(r rocketmq.GroupMember) rocketmq.Elected {
	e, err := rocketmq.ElectedIn(s.must(ownHost, r.Info()))
	s.err = cmp.Or(s.err, err)
	return e
}

// registration returns the request that registers a broker in controller mode at the name server.
func registration(r rocketmq.GroupMember, id, epoch int) *rocketmq.Frame {
	return withTopics(&rocketmq.Registration{Cluster: r.Cluster, Broker: r.Group, Addr: r.Addr, ID: id, Epoch: epoch, TimeoutMS: 600_000}, "a", "b")
}

// elections changes the master of a group, and removes a member and a whole group.
func (s *scenario) elections() {
	first, second := s.replica("elected", 1, ownHost), s.replica("elected", 2, otherHost)
	s.join(ownHost, first)
	s.try(ownHost, first.Elect(false)) // the controller may already have elected it
	s.join(otherHost, second)
	e := s.elected(first)
	s.must(ownHost, registration(first, 0, e.Epoch))
	s.must(otherHost, registration(second, 2, e.Epoch))
	s.must(ownHost, first.InSync(e.Epoch, e.SyncEpoch, 1, 2))
	stop := s.keepBeating(otherHost, second) // the master counts as hung, and only a broker that runs can replace it
	s.admin(http.MethodPost, "/v1/replicas/"+first.Group+"/master/2", "")
	late := rocketmq.Registration{Cluster: second.Cluster, Broker: second.Group, Addr: second.Addr, ID: 2, Epoch: e.Epoch,
		TimeoutMS: 600_000, LaterMS: 1} // a new data version gets it into the log
	s.must(otherHost, withTopics(&late, "a", "b"))
	stop()
	s.try(ownHost, registration(first, 0, e.Epoch)) // the old master has missed the election

	s.must(thirdHost, s.replica("elected", 3, thirdHost).Claim())
	s.admin(http.MethodDelete, "/v1/replicas/"+first.Group+"?id=3", "")
	cleaned := s.replica("cleaned", 1, thirdHost)
	s.must(thirdHost, cleaned.Claim())
	s.admin(http.MethodDelete, "/v1/replicas/"+cleaned.Group, "")
}

// groupHistory causes the entries that exist from feature level 12: a slave leaves the in-sync set with some messages,
// a master restarts, and a slave enters controller mode too early.
func (s *scenario) groupHistory() {
	master, slave := s.replica("history", 1, ownHost), s.replica("history", 2, otherHost)
	s.join(ownHost, master)
	s.try(ownHost, master.Elect(false))
	s.join(otherHost, slave)
	e := s.elected(master)
	s.must(ownHost, master.InSync(e.Epoch, e.SyncEpoch, 1, 2))
	s.must(ownHost, master.Heartbeat(e.Epoch, 10, 10*time.Minute))
	s.must(otherHost, slave.Heartbeat(e.Epoch, 10, 10*time.Minute))
	s.must(ownHost, master.InSync(e.Epoch, e.SyncEpoch+1, 1))

	restarted := s.replica("restarted", 1, ownHost)
	s.join(ownHost, restarted)
	s.try(ownHost, restarted.Elect(false))
	s.must(ownHost, restarted.Register())
	s.try(ownHost, restarted.Elect(false))

	s.must(ownHost, registration(s.replica("plain", 1, ownHost), 0, 0))
	s.try(otherHost, s.replica("plain", 1, otherHost).Claim())
}

// misconfiguredMembers registers a broker without controller mode, and a slave in another cluster. From feature level
// 10, the group keeps its master and its cluster.
func (s *scenario) misconfiguredMembers() {
	const group, epoch = "misconfigured", 3
	s.must(ownHost, registration(s.replica(group, 1, ownHost), 0, epoch))
	s.try(ownHost, registration(s.replica(group, 2, ownHost), 0, 0))
	slave := s.replica(group, 3, ownHost)
	slave.Cluster += "-other"
	s.try(ownHost, registration(slave, 3, epoch))
}

// verifiedMembers verifies members in each possible way. An election then makes them masters in the routes.
func (s *scenario) verifiedMembers() {
	before := s.replica("verified-before", 1, natHost)
	s.must(ownHost, registration(before, 1, 1))
	s.join(ownHost, before)
	s.try(ownHost, before.Elect(false))

	for _, way := range []struct{ name, addrHost, sender string }{{"verified-by-host", natHost, ownHost}, {"verified-by-address", ownHost, otherHost}} {
		r := s.replica(way.name, 1, way.addrHost)
		s.must(ownHost, r.Claim())
		s.try(way.sender, registration(r, 1, 1))
	}

	// A verified member gets its id although another broker has registered with this id and a higher epoch.
	member := s.replica("verified-before", 2, natHost)
	s.join(ownHost, member)
	s.must(ownHost, registration(member, 3, 1))
	s.try(otherHost, registration(s.replica("verified-before", 2, natHost), 2, 1000))
	s.try(ownHost, registration(member, 2, 1))
}

// pendingMembers adds members from one host, and registers their brokers from another. Such members stay pending, and
// their elections do not change the routes.
func (s *scenario) pendingMembers() {
	pending := func(group string) rocketmq.GroupMember {
		r := s.replica(group, 1, natHost)
		s.must(otherHost, r.Claim())
		s.try(ownHost, registration(r, 1, 1))
		s.must(otherHost, r.Register())
		s.must(otherHost, r.Heartbeat(0, 0, 10*time.Minute))
		s.try(otherHost, r.Elect(false))
		return r
	}
	pending("pending")

	// Another broker registers as master with the same epoch. The pending master then has no right to the id.
	r := pending("pending-rival")
	s.try(thirdHost, registration(s.replica("pending-rival", 0, natHost), 0, s.elected(r).Epoch))
	r = pending("pending-outranked")
	s.try(thirdHost, registration(s.replica("pending-outranked", 0, natHost), 0, 1000))
	s.try(ownHost, registration(r, 0, s.elected(r).Epoch))

	// The broker registers as the master that another controller has elected.
	s.try(ownHost, registration(pending("pending-elsewhere"), 0, 1000))

	// A pending member is registered as master when another member is elected.
	old, next := s.replica("pending-old", 1, natHost), s.replica("pending-old", 2, thirdHost)
	s.must(otherHost, old.Claim())
	s.must(thirdHost, next.Claim())
	s.try(ownHost, registration(old, 0, 1))
	s.try(thirdHost, registration(next, 2, 1))
	s.join(thirdHost, next)
	s.try(thirdHost, next.Elect(false))

	// The pending host follows the last request that names the address.
	moved := s.replica("pending-moved", 1, natHost)
	s.must(otherHost, moved.Claim())
	s.try(thirdHost, moved.Register())
}
