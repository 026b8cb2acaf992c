package simulator

import (
	"bytes"
	"net"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// threeBrokers have the default timeout. The peers know their rhythm after 110 s.
var threeBrokers = Layout{Voters: 3, Groups: []Group{{}, {}, {}}}

// checkQueried demands that each peer has asked a silent broker, or that none has.
func (s story) checkQueried(want bool) {
	for _, p := range s.peers {
		queried := s.metric(p, "namesrv_broker_questions_total")
		s.check(queried >= 0 && queried > 0 == want, "%s has asked %v questions", p, queried)
	}
}

// awaitRegistration returns soon after the next registration of a broker at a peer.
func (s story) awaitRegistration(b *broker, p *peer) {
	before := b.run.listings[p]
	s.within(31, b.name+" registers", func() bool { return b.run.listings[p] != before })
	s.wait(0.1)
}

// TestHungBrokerLeavesAndReturns promises that a broker that neither registers nor answers leaves long before its timeout, but only
// after its time to answer. The history says why. When the broker continues, it returns over its old connections.
func TestHungBrokerLeavesAndReturns(t *testing.T) {
	playStory(t, threeBrokers, 110, func(s story) {
		hung := s.broker("a0")
		s.awaitRegistration(hung, s.peers[0])
		s.checkQueried(false)
		resume := s.begin(Hang("a0"))
		s.wait(37)
		s.seeNow(s.peers, listed(hung.run.registration())...)
		s.see(3, s.peers, unlisted(hung.run.addr))
		s.checkQueried(true)
		events, _ := s.peers[0].http("GET", "/v1/events", "")
		s.check(bytes.Contains(events, []byte("did not answer")), "the history is %s", events)
		old := hung.run.conns[s.peers[0]]
		resume()
		s.see(2, s.peers, s.layoutListed()...)
		s.check(hung.run.conns[s.peers[0]] == old, "the connection of the broker was closed")
	})
}

// TestProgramsThatAnswerNothingStay promises that a program that answers no question is not asked and stays, if it registers only
// once or at a steady interval. This interval is longer than askSilentBrokerAfterMillis and the time for a response.
func TestProgramsThatAnswerNothingStay(t *testing.T) {
	playStory(t, threeBrokers, 40, func(s story) {
		const interval = 45 * time.Second
		steady, once := invent(1, 0), invent(2, 0)
		s.onlyRegister(steady, interval)
		s.onlyRegister(once, time.Hour)
		s.see(1, s.peers, listed(steady, once)...)
		defer s.keep(s.peers, listed(steady, once)...)()
		s.wait(2*interval.Seconds() + 10)
		s.checkQueried(false)
	})
}

// onlyRegister starts a program that registers at all peers, and reads nothing.
func (s story) onlyRegister(b rocketmq.Registration, interval time.Duration) {
	program := s.newProcess(s.host)
	for _, p := range s.peers {
		var nc net.Conn
		s.unlocked(func() { nc, _ = program.Dial(s.ctx, p.addr(clientPort).String()) })
		if nc != nil {
			program.every(0, interval, func() { _, _ = nc.Write(b.Frame().Encode()) })
		}
	}
}

// TestBrokerOfOneFollowerFallsSilent promises that a broker that is connected to a single follower stays while it renews its
// registration. Afterwards, it leaves when its timeout has passed, neither earlier nor much later. A new leader adds no time,
// because the follower knows when it last heard the broker.
func TestBrokerOfOneFollowerFallsSilent(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		const timeout, scanInterval = 10, 5
		_, followers := s.roles("leader")
		b := invent(1, timeout*time.Second)
		l := s.dial(followers[0]).send(b.Frame())
		stop := s.keep(s.peers, listed(b)...)
		for range 10 {
			s.wait(3)
			l.send(b.Frame())
		}
		l.resumed = make(chan struct{}) // the broker hangs
		renewed := time.Now()
		followers[1].http("POST", "/v1/leader", `{"to":"`+followers[1].name+`"}`)
		s.wait(timeout - 0.1 - time.Since(renewed).Seconds())
		stop()
		s.check(s.metric(followers[1], "namesrv_raft_is_leader") == 1, "%s does not lead", followers[1])
		s.see(scanInterval+2, s.peers, unlisted(b.Addr))
	})
}

// TestPingMeetsAReset is a machine that has restarted without its broker: the question to the broker is answered with a reset.
func TestPingMeetsAReset(t *testing.T) { playProbeReset(t, 200) }

func playProbeReset(t *testing.T, at float64) {
	t.Helper()
	play(t, Layout{Voters: 3, Groups: []Group{{}, {}, {}}}, Move("a0").At(at).For(100))
}

// TestBlockedHeartbeats has a broker whose four threads wait for unreachable peers. It still sends queries to the fifth
// peer, but only heartbeats and registrations keep it listed, as with the Apache NameServer. Found by seed 350875102.
func TestBlockedHeartbeats(t *testing.T) {
	result := playStory(t, Layout{Voters: 5, Groups: []Group{{Mode: Acting}}}, 60, func(s story) {
		var cuts []Step
		for i, p := range s.peers {
			if i != s.group("a").master().chosen {
				cuts = append(cuts, Cut("a0", p.name))
			}
		}
		heal := s.begin(cuts...)
		s.spawn(s.group("a").master().register)
		s.wait(20)
		heal()
	})
	hasLine(t, result, "broker removed", "silent for 10 s")
}

// TestPauseDoesNotLengthenTheInterval has a broker that responds to its ping before it registers again.
func TestPauseDoesNotLengthenTheInterval(t *testing.T) {
	playStory(t, Layout{Voters: 1, Groups: make([]Group, 2)}, 110, func(s story) {
		b := s.broker("a0")
		s.awaitRegistration(b, s.peers[0])
		s.inTurn(b.run.registering, func() {
			resume := s.begin(Hang("a0"), Hang("b0")) // together, so that neither is removed
			s.wait(65)
			resume()
			s.wait(2)
		})
		s.wait(76)
		s.awaitRegistration(b, s.peers[0])
		s.begin(Hang("a0"))
		s.see(40, s.peers, unlisted(b.run.addr))
		s.end()
	})
}

// TestOutageDoesNotLengthenTheInterval makes a broker give up its connection to one peer, and miss a registration there.
func TestOutageDoesNotLengthenTheInterval(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: make([]Group, 2)}, 110, func(s story) {
		b, cutOff := s.broker("a0"), s.peers[0]
		s.awaitRegistration(b, cutOff)
		s.wait(20)
		heal := s.begin(CutOneWay(cutOff.name, "*"))
		s.wait(46)
		heal()
		s.wait(70)
		s.awaitRegistration(b, cutOff)
		s.begin(PowerOff("a0"))
		s.see(40, s.peers, unlisted(b.run.addr))
		s.end()
	})
}
