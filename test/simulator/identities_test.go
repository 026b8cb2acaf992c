package simulator

import (
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// TestTwoBrokersWithOneID promises that all peers show the same broker if two processes register at different peers with the same
// name and ID. They show the process whose registration was acknowledged last.
func TestTwoBrokersWithOneID(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		brokers := []rocketmq.Registration{invent(1, 2*time.Minute), invent(1, 2*time.Minute)}
		brokers[1].Addr = "239.8.0.1:10911"
		lines := []line{s.dial(s.peers[0]), s.dial(s.peers[1])}
		for turn := range 20 {
			owner, other := brokers[turn%2], brokers[(turn+1)%2]
			lines[turn%2].send(owner.Frame())
			s.seeNow(s.peers, sight{owner.Topics[0], owner.Addr, other.Addr})
		}
	})
}

// TestBrokerAtANewAddress promises that a restarted broker with a new address replaces its old address immediately. It stays when
// the registration with the old address expires, whose connection is still open.
//
// Known fault (apache/rocketmq#5989): clients keep the old address of a restarted broker.
func TestBrokerAtANewAddress(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		before := invent(1, 10*time.Second)
		after := before
		after.Addr, after.Counter = "239.8.0.1:10911", 2
		s.registerAt(before, s.peers[0])
		s.renewAt(after, 2, s.peers[1])
		defer s.keep(s.peers, append(listed(after), sight{after.Topics[0], `"perm":6`, before.Addr})...)()
		s.wait(20)
	})
}

// TestTwoBrokersWithOneAddress promises that two live brokers with different names stay if both register the same address. This
// happens if the name of their host resolves to 127.0.0.1 (https://github.com/apache/rocketmq/issues/8607).
//
// Known fault (apache/rocketmq#8607): two brokers with the same address remove each other's topics.
func TestTwoBrokersWithOneAddress(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		first, second := invent(1, 2*time.Minute), invent(2, 2*time.Minute)
		second.Addr = first.Addr
		s.renewAt(first, 0.3, s.peers...)
		s.renewAt(second, 0.3, s.peers...)
		wants := append(listed(first, second), sight{has: `"` + first.Broker + `"`}, sight{has: `"` + second.Broker + `"`})
		s.see(5, s.peers, wants...)
		defer s.keep(s.peers, wants...)()
		s.wait(20)
	})
}

// TestRenamedBroker promises that the old name of a broker disappears after a restart with another name and the same address.
func TestRenamedBroker(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		before, after := invent(1, 2*time.Minute), invent(2, 2*time.Minute)
		after.Addr = before.Addr
		closeLines(s.registerAt(before, s.peers...)...)
		s.registerAt(after, s.peers...)
		defer s.keep(s.peers, listed(after)...)()
		s.see(closedLimit, s.peers, unlisted(before.Broker), sight{topic: before.Topics[0], lacks: before.Addr})
		s.wait(2)
	})
}
