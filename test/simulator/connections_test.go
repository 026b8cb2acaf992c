package simulator

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"
)

// closedLimit is the seconds from the end of a broker's last connection until no peer lists it.
const closedLimit = 1.5

// TestConnectionsClosed promises that a broker stays as long as one of its connections is open, and leaves soon after the last
// one has closed. This also holds for two brokers that share their connections, like those in a broker container.
//
// Known fault (apache/rocketmq#2297): one broken connection to one server removes a live broker.
func TestConnectionsClosed(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		for _, shared := range []bool{false, true} {
			first, second := invent(1, 2*time.Minute), invent(2, 2*time.Minute)
			lines, wants := s.registerAt(first, s.peers...), listed(first)
			if shared {
				wants = listed(first, second)
				for _, l := range lines {
					l.send(second.Frame())
				}
			}
			stop := s.keep(s.peers, wants...)
			closeLines(lines[0])
			s.wait(20)
			stop()
			closeLines(lines...)
			s.see(closedLimit, s.peers, unlisted(first.Addr), unlisted(second.Addr))
		}
	})
}

// TestBrokerReconnects promises that a broker stays if it registers over a new connection before it closes the old one. The two
// connections can lead to the same peer or to different peers.
func TestBrokerReconnects(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		b := invent(1, 2*time.Minute)
		old := s.registerAt(b, s.peers[0])
		defer s.keep(s.peers, listed(b)...)()
		for turn := range 12 {
			next := s.registerAt(b, s.peers[turn%3])
			closeLines(old...)
			old = next
			s.wait(0.3)
		}
		s.wait(6)
	})
}

// TestAllConnectionsLostBriefly promises that a broker stays if it loses all connections, and registers at one peer immediately.
func TestAllConnectionsLostBriefly(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		for i, p := range s.peers {
			b := invent(i, 2*time.Minute)
			lines, stop := s.registerAt(b, s.peers...), s.keep(s.peers, listed(b)...)
			closeLines(lines...)
			s.wait(0.2)
			s.registerAt(b, p)
			s.wait(2)
			stop()
		}
	})
}

// TestNewestConnectionCloses promises that a broker with several connections to one peer stays until the last one closes, in any
// order. A load balancer can lead all connections of a broker to the same peer.
func TestNewestConnectionCloses(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		b, p := invent(1, 2*time.Minute), s.peers[0]
		first, lines := s.registerAt(b, s.peers...), s.registerAt(b, p, p, p)
		closeLines(first...)
		stop := s.keep(s.peers, listed(b)...)
		for _, i := range []int{2, 0} {
			closeLines(lines[i])
			s.wait(2)
		}
		stop()
		closeLines(lines[1])
		s.see(closedLimit, s.peers, unlisted(b.Addr))
	})
}

// TestHostOfPeerAndBrokerDies promises that a killed broker leaves within two seconds, even if a peer is killed at the same
// moment. If this peer was the leader, the election takes two more seconds.
func TestHostOfPeerAndBrokerDies(t *testing.T) {
	for role, limit := range map[string]float64{"follower": 2, "leader": 4} {
		playStory(t, threePeers, 10, func(s story) {
			dying, others := s.roles(role)
			b := invent(1, 2*time.Minute)
			lines := s.registerAt(b, s.peers...)
			restart := s.begin(Crash(dying.name))
			closeLines(lines...)
			s.see(limit, others, unlisted(b.Addr))
			restart()
			s.awaitReady(dying)
			s.seeNow(s.peers, unlisted(b.Addr))
		})
	}
}

// TestBrokerDiesAfterPeersStart promises that a broker leaves soon after its only connection has closed. This also holds if
// another peer has just started, and the broker has not connected to that peer yet.
func TestBrokerDiesAfterPeersStart(t *testing.T) {
	playStory(t, threePeers, 0, func(s story) {
		for _, restarts := range []bool{false, true} {
			if restarts {
				s.begin(Crash("n0"))()
			}
			s.awaitReady(s.peers...)
			b := invent(1, 2*time.Minute)
			closeLines(s.registerAt(b, s.peers[1])...)
			s.see(closedLimit, s.peers, unlisted(b.Addr))
		}
	})
}

// TestBrokerDiesAfterAPeerClosedItsConnection promises that a broker leaves soon after its last connection has closed. This also
// holds if a peer has closed an earlier connection because of a frame that was too large.
func TestBrokerDiesAfterAPeerClosedItsConnection(t *testing.T) {
	playStory(t, threePeers, 1, func(s story) {
		s.awaitReady(s.peers...)
		b, p := invent(1, 2*time.Minute), s.peers[0]
		first := s.registerAt(b, s.peers...)
		closeLines(first[0])
		s.wait(0.1)
		c := s.registerAt(b, p)[0].conns[p]
		if c == nil {
			return // registerAt has reported it
		}
		_, _ = c.Write(slices.Concat(binary.BigEndian.AppendUint32(nil, 20<<20), make([]byte, 100)))
		s.within(1, "the peer closes the connection", func() bool { return !c.IsEstablished() })
		closeLines(first[1:]...)
		s.see(closedLimit, s.peers, unlisted(b.Addr))
	})
}

// TestBrokersReconnectAgainAndAgain promises that every peer lists all connected brokers while many brokers change their peer
// every second. The disks are slow, so that many brokers return just while the cluster removes them.
func TestBrokersReconnectAgainAndAgain(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		defer s.begin(DiskSlow("n0", 0.02), DiskSlow("n1", 0.02), DiskSlow("n2", 0.02))()
		defer s.reconnectAgainAndAgain(100, func() bool { return true })()
		s.wait(10)
	})
}

// TestBrokersReconnectWithoutQuorum promises the same before two of three peers are killed, and after they have started again.
func TestBrokersReconnectWithoutQuorum(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		hasQuorum := true
		defer s.reconnectAgainAndAgain(30, func() bool { return hasQuorum })()
		s.wait(2)
		leader, followers := s.roles("leader")
		hasQuorum = false
		restart := s.begin(Crash(leader.name), Crash(followers[0].name))
		s.wait(5)
		restart()
		s.awaitReady(s.peers...)
		hasQuorum = true
		s.wait(5)
	})
}

// reconnectAgainAndAgain starts brokers that stay at one peer for half a second, and register at the next one up to a second later.
// If there is a quorum, the peer must list a broker at the beginning of the connection, and the next peer at its end.
func (s story) reconnectAgainAndAgain(brokers int, hasQuorum func() bool) (stop func()) {
	stopped, checked := false, 0
	for i := range brokers {
		b, client := invent(i, 2*time.Minute), s.newProcess(s.host)
		s.spawn(func() {
			for turn := i; !stopped && s.sleep(s.ctx, s.upTo(time.Second)); turn++ {
				l := s.dial(s.peers[turn%3])
				registered := l.query(b.Frame())
				counts := registered.isOK() && hasQuorum()
				for next := 0; next < 2 && registered.isOK() && s.wait(0.5*float64(next)); next++ {
					response, tells, isRight := line{client, s.peers[(turn+next)%3]}.look(listed(b)[0])
					if counts && tells && registered.over.IsEstablished() {
						checked++
						s.check(isRight, "%s is connected to %s, but %s lacks it: %s", b.Broker, l.to, response.from, response)
					}
				}
				closeLines(l)
			}
		})
	}
	return func() {
		stopped = true
		s.check(checked >= brokers, "only %d routes were checked", checked)
	}
}
