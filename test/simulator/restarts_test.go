package simulator

import (
	"bytes"
	"strconv"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// TestPeersRestartedOneByOne promises that no broker is removed if all peers restart one after the other. A peer that stops closes
// its connections to brokers. The other peers must not conclude that these brokers have stopped.
//
// Known fault (apache/rocketmq#9182, apache/rocketmq#11073): a server never becomes ready, or keeps answering while
// it stops.
func TestPeersRestartedOneByOne(t *testing.T) {
	result := playStory(t, fleet, 50, func(s story) {
		defer s.keep(s.peers, s.layoutListed()...)()
		s.begin(Crash("n0"))()
		s.awaitReady(s.peers...)
		s.stopPeer(s.peers[1])()
		s.awaitReady(s.peers...)
		s.begin(Crash("n2"))()
		s.awaitReady(s.peers...)
		s.wait(10)
	})
	lacksLine(t, result, "broker removed")
}

// TestRestartedPeerKnowsAllTopics promises that a restarted peer never says that an existing topic does not exist. While it catches
// up with a leader, it refuses connections or answers with errors.
//
// Known fault (apache/rocketmq#5322): a server that has just started says that topics do not exist.
func TestRestartedPeerKnowsAllTopics(t *testing.T) {
	playStory(t, fleet, 50, func(s story) {
		defer s.keep(s.peers, s.layoutListed()...)()
		for _, end := range []func() (restart func()){
			func() func() { return s.begin(Crash("n1")) },
			func() func() { return s.stopPeer(s.peers[1]) },
			func() func() { return s.begin(Crash("n0"), Crash("n1"), Crash("n2")) },
		} {
			end()()
			s.awaitReady(s.peers...)
			s.wait(1)
		}
	})
}

// TestOnlyPeerOfABrokerStops promises that a broker stays until its timeout if its only peer is killed or stopped. The broker first
// moves to this peer from another one, as behind a load balancer while all peers restart one after the other.
func TestOnlyPeerOfABrokerStops(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		playStory(t, threePeers, 10, func(s story) {
			victim, others := s.roles(role)
			b := invent(1, 2*time.Minute)
			closeLines(s.registerAt(b, others[0], victim)[0])
			s.wait(4) // by then, the former peer knows that the broker has moved
			defer s.keep(others, listed(b)...)()
			var restart func()
			if role == "leader" {
				restart = s.begin(Crash(victim.name))
			} else {
				restart = s.stopPeer(victim)
			}
			s.wait(90)
			restart()
			s.see(5, []*peer{victim}, listed(b)...)
		})
	}
}

// TestRestartedIsolated promises that a peer that starts without the others answers from its disk within 10 s, like a running peer
// without a leader. Its responses include a change that was made 2 s before all peers were killed.
func TestRestartedIsolated(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		playStory(t, threePeers, 40, func(s story) {
			leader, _ := s.roles("leader")
			p, others := s.roles(role)
			b := invent(1, 2*time.Minute)
			s.dial(leader).send(rocketmq.PutKV(cluster, "key", "value"), b.Frame())
			s.wait(2)
			restart := s.begin(Crash(p.name))
			defer s.begin(Crash(others[0].name), Crash(others[1].name))()
			restart()

			s.see(10, []*peer{p}, listed(b)...)
			l := s.dial(p).send(b.Frame())
			for _, refused := range []*rocketmq.Frame{rocketmq.RouteOf("unknown"), rocketmq.GetKV(cluster, "key")} {
				response := l.query(refused)
				s.check(response.Frame != nil && response.Code == rocketmq.SystemError, "request %d: %s", refused.Code, response)
			}
			list, _ := p.http("GET", "/rocketmq/nsaddr", "")
			for _, member := range s.peers {
				s.check(bytes.Contains(list, []byte(member.addr(clientPort).String())), "the address list lacks %s: %s", member, list)
			}
			s.check(!s.isReady(p), "%s is ready without a leader", p)
		})
	}
}

// TestChangeIsLostWithTheLeader promises that a peer which gets a new leader in time stores a broker's change before it
// acknowledges it. The leader dies at each moment of the way to the log.
func TestChangeIsLostWithTheLeader(t *testing.T) {
	playStory(t, threePeers, 50, func(s story) {
		crashDuring := func(request *rocketmq.Frame, after time.Duration, wants ...sight) {
			leader, others := s.roles("leader")
			l := s.dial(others[0]).send(rocketmq.ClusterInfo())
			s.spawn(func() {
				l.send(request)
				s.seeNow(others, wants...)
			})
			s.sleep(s.ctx, after)
			restart := s.begin(Crash(leader.name))
			s.wait(4)
			restart()
			s.wait(4)
		}
		for i := range 20 {
			b, after := invent(i, time.Hour), time.Duration(i)*100*time.Microsecond
			crashDuring(b.Frame(), after, listed(b)...)
			crashDuring(b.Unregister(), after, unlisted(b.Addr))
		}
	})
}

// TestRestartedPeerCatchesUpFirst promises that a peer keeps its client port closed while it is catching up with a leader.
func TestRestartedPeerCatchesUpFirst(t *testing.T) {
	playStory(t, threePeers, 50, func(s story) {
		late, others := s.roles("follower")
		restart, l, b := s.begin(Crash(late.name)), s.dial(others[0]), invent(1, time.Hour)
		for i := range 4000 {
			l.send(rocketmq.PutKV("backlog", "key", strconv.Itoa(i)))
		}
		l.send(b.Frame())
		defer s.begin(DiskSlow(late.name, 0.8))()
		defer s.keep([]*peer{late}, listed(b)...)()
		restart()
		s.wait(20)
	})
}

// TestRegistrationRightAfterAPause restarts a broker at the moment when its only peer resumes.
func TestRegistrationRightAfterAPause(t *testing.T) {
	playUntil(t, 360, Layout{Voters: 3, Groups: []Group{{}, {Knows: "n2", Firewalled: true}}},
		Pause("n2").At(50).For(280), Stop("b0").At(252).For(75))
}
