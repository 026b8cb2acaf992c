package simulator

import (
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// TestConnectionOutlivesUnregistration promises that a broker leaves soon after its connections have closed, even if older ones,
// over which it has unregistered, are still open. In a broker container, they stay open because other brokers use them, too.
func TestConnectionOutlivesUnregistration(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		b := invent(1, 2*time.Minute)
		for _, l := range s.registerAt(b, s.peers...) {
			l.send(b.Unregister())
		}
		lines := s.registerAt(b, s.peers...)
		s.seeNow(s.peers, listed(b)...)
		closeLines(lines...)
		s.see(closedLimit, s.peers, unlisted(b.Addr))
	})
}

// TestUnregistrationRightAfterRegistration promises that an unregistration removes a broker that has registered at another peer
// only milliseconds before.
func TestUnregistrationRightAfterRegistration(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		leader, followers := s.roles("leader")
		for i := range 20 {
			b := invent(i, 2*time.Minute)
			s.registerAt(b, leader)
			s.dial(followers[0]).send(b.Unregister())
			s.see(1, s.peers, unlisted(b.Addr))
		}
	})
}

// TestFormerMasterUnregisters stops a replaced master. Its unregistration has the ID 0, like the new master.
//
// Known fault (apache/rocketmq#5374): a former master that unregisters late also removes the new master.
func TestFormerMasterUnregisters(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		former := invent(1, 2*time.Minute)
		master := former
		master.Addr, master.Counter = "239.8.0.1:10911", 2
		s.dial(s.peers[0]).send(former.Frame(), master.Frame(), former.Unregister())
		s.wait(2)
		s.seeNow(s.peers, listed(master)...)
	})
}

// TestFailedStartUnregistersNobody has a broker that fails to start on the port of another one in its group. It
// unregisters their common address at every peer, also at those that the running broker does not know.
func TestFailedStartUnregistersNobody(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		master := invent(1, 2*time.Minute)
		slave := master
		slave.Addr, slave.ID = "239.8.0.1:10911", 1
		s.registerAt(master, s.peers[0])
		s.registerAt(slave, s.peers[0])
		master.ID, slave.ID = slave.ID, master.ID
		for _, p := range s.peers {
			closeLines(s.dial(p).send(master.Unregister(), slave.Unregister()))
		}
		s.wait(2)
		s.seeNow(s.peers, listed(master, slave)...)
	})
}

// TestFailedStartAfterControllerMode has a stray slave with the ID that the controller once gave to the master.
func TestFailedStartAfterControllerMode(t *testing.T) {
	playStory(t, Layout{Voters: 1, Groups: []Group{{Mode: Controlled}}}, 60, func(s story) {
		b := s.broker("a0")
		master := b.run.registration()
		master.Epoch = 0
		s.begin(PowerOff("a0"))
		delete(s.occupants, master.Addr) // the story plays its next run
		s.wait(15)
		s.registerAt(master, s.peers...)
		slave := master
		slave.ID = b.id
		s.dial(s.peers[0]).send(slave.Unregister())
		s.seeNow(s.peers, listed(master)...)
		s.end()
	})
}

// TestElectedBrokerUnregistersOverANewConnection uses the IDs that brokers have on the other side of a failover.
func TestElectedBrokerUnregistersOverANewConnection(t *testing.T) {
	for _, name := range []string{"a0", "a1"} {
		playStory(t, Layout{Voters: 3, Groups: []Group{{Mode: Controlled, Slaves: 1}}}, 60, func(s story) {
			b := s.broker(name)
			goodbye := b.run.registration()
			goodbye.ID = b.id - goodbye.ID // a master uses its ID as a slave, and a slave uses 0
			s.begin(PowerOff(name))
			s.dial(s.peers[0]).send(goodbye.Unregister())
			s.seeNow(s.peers, unlisted(goodbye.Addr))
			s.end()
		})
	}
}

// TestUnregistrationWithANewID has a slave that becomes master and stops, while an isolated peer still knows its old ID.
func TestUnregistrationWithANewID(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		isolated, _ := s.roles("follower")
		master := invent(1, 2*time.Minute)
		slave := master
		slave.Addr, slave.ID = "239.8.0.1:10911", 1
		s.registerAt(master, s.peers...)
		s.registerAt(slave, isolated.others()...)
		own := s.registerAt(slave, isolated)[0]
		s.begin(Isolate(isolated.name))
		s.awaitIsolated(isolated)
		slave.ID = 0
		own.send(slave.Unregister())
		s.seeNow([]*peer{isolated}, append(listed(master), unlisted(slave.Addr))...)
		s.end()
	})
}

// TestUnregistrationRightAfterAReplay stops a broker at a peer that still has its replayed registration in the journal,
// because the leader is probing a silent broker of another group.
func TestUnregistrationRightAfterAReplay(t *testing.T) {
	for _, delay := range []float64{0.1, 0.4, 0.7} {
		playStory(t, threePeers, 10, func(s story) {
			p, _ := s.roles("follower")
			b := invent(1, 2*time.Minute)
			lines := s.registerAt(b, p)
			heal := s.begin(Isolate(p.name))
			s.awaitIsolated(p)
			lines[0].send(b.Frame())
			s.registerAt(invent(2, 2*time.Minute), p)[0].Pause()
			heal()
			s.awaitReady(p)
			s.wait(delay)
			lines[0].send(b.Unregister())
			s.seeNow([]*peer{p}, unlisted(b.Addr))
			s.end()
		})
	}
}

// TestReplayAfterUnregistration stops a broker that only the journal of an isolated peer has. It unregisters at the
// leader, and still responds when the journal is replayed. If it goes on responding, it must have restarted.
func TestReplayAfterUnregistration(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		p, others := s.roles("follower")
		b := invent(1, 2*time.Minute)
		heal := s.begin(Isolate(p.name))
		s.awaitIsolated(p)
		s.registerAt(b, p)
		s.dial(others[0]).send(b.Unregister())
		heal()
		s.wait(9)
		s.seeNow(others, unlisted(b.Addr))
		s.wait(3)
		s.seeNow(s.peers, listed(b)...)
		s.end()
	})
}

// TestElectedBrokerUnregistersAsSlave stops a broker that is master in the routes, but has not changed its role yet.
func TestElectedBrokerUnregistersAsSlave(t *testing.T) {
	for _, order := range [][2]string{{"a0", "a1"}, {"a1", "a0"}} {
		play(t, Layout{Voters: 3, Groups: []Group{{Mode: Controlled, Slaves: 1}}}, Stop(order[0]).At(60).For(20), Stop(order[1]).At(60.1).For(20))
	}
}

// TestReplayedEndHidesNoRestartedBroker restarts a broker just as a peer catches up with the log. The leader has already
// stored the unregistration from that peer's journal, but the journal still has it (seed 889099322).
func TestReplayedEndHidesNoRestartedBroker(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		for round := range 3 { // the peer also prunes its journal periodically, which can mask the bug
			p, others := s.roles("follower")
			b := invent(round+1, 2*time.Minute)
			l := s.dial(p).send(b.Frame())
			repair := s.begin(DiskFull(p.name))
			s.awaitIsolated(p)
			l.send(b.Unregister())
			s.see(10, others, unlisted(b.Addr))
			s.wait(3 + 0.17*float64(round))
			repair()
			for !l.query(rocketmq.GetKV(cluster, "counter")).isOK() && s.wait(0.01) {
			}
			l.send(b.Frame())
			s.seeNow([]*peer{p}, listed(b)...)
		}
		s.end()
	})
}

// TestUnregistrationAtADistantFollower stops brokers whose unregistrations need longer than they wait (seed 53565301).
// They must leave the routes, and the peers may mark their responses only briefly.
func TestUnregistrationAtADistantFollower(t *testing.T) {
	groups := []Group{{Knows: "n0"}, {Knows: "n1"}, {Knows: "n2"}, {}}
	layout := Layout{Voters: 3, Sites: 3, RoundTripMS: 460, WAN: true, Groups: groups}
	play(t, layout, Stop("a0").At(90).For(20), Stop("b0").At(100).For(20), Stop("c0").At(110).For(20))
}

// TestReplayOfAStoppingBroker lets a peer rejoin while a broker that only its journal has is still trying to unregister
// at the other peers (seed 599802671). The broker may enter the routes until it unregisters at this peer too.
func TestReplayOfAStoppingBroker(t *testing.T) {
	play(t, Layout{Voters: 3, Groups: []Group{{}, {}}},
		Stop("a0").At(60).For(10),
		Cut("a0", "n0").At(65).For(60), Cut("a0", "n1").At(65).For(60), Isolate("n2").At(65).For(36),
		Stop("a0").At(100).For(30))
}
