package simulator

import (
	"fmt"
	"net"
	"slices"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/simulator/network"
)

// crashLeader kills the leader, and restarts it after the election.
func (s story) crashLeader() {
	at := slices.IndexFunc(s.peers, func(p *peer) bool { return p.isActive() && s.metric(p, "namesrv_raft_is_leader") == 1 })
	s.check(at >= 0, "there is no leader")
	defer s.begin(Crash(peerName(max(at, 0))))()
	s.wait(5)
}

func TestOrphansAcrossLeaderChanges(t *testing.T) {
	groups := []Group{{Knows: "n3"}, {Knows: "n3", Mode: Acting}}
	playStory(t, Layout{Voters: 3, Replicas: 1, Groups: groups}, 60, func(s story) {
		s.begin(Crash("n3"))
		for _, seconds := range []float64{20, 200} {
			s.crashLeader()
			s.wait(seconds)
		}
		s.seeNow(s.peers[:3], s.layoutListed()...)
		s.begin(PowerOff("a0"))
		s.wait(30)
		s.crashLeader()
		s.see(25, s.peers[:3], unlisted(s.broker("a0").run.addr))
		s.end()
	})
}

// TestOrphansBehindACLsAndFirewalls expects the usual timeout for c0, which could be a replaced DLedger master, and for d0.
func TestOrphansBehindACLsAndFirewalls(t *testing.T) {
	groups := []Group{{ChecksKeys: true}, {HasOldACL: true}, {ChecksKeys: true, Slaves: 2}, {Firewalled: true}}
	for i := range groups {
		groups[i].Knows = "n1"
	}
	playStory(t, Layout{Voters: 3, Groups: groups}, 80, func(s story) {
		s.begin(Crash("n1"))
		s.wait(85)
		s.seeNow(s.peers[:1], s.layoutListed()...)
		s.wait(45)
		s.seeNow(s.peers[:1], unlisted(s.broker("c0").run.addr), unlisted(s.broker("d0").run.addr))
		for _, name := range []string{"a0", "b0", "c1"} {
			s.seeNow(s.peers[:1], listed(s.broker(name).run.registration())...)
		}
		s.end()
	})
}

// TestOrphanProbesKeepShortTimeouts allows the timeout of 10 s and one scan, as when all members are reachable.
func TestOrphanProbesKeepShortTimeouts(t *testing.T) {
	for down, knows := range map[string]string{"n1": "", "n3": "n3"} {
		groups := []Group{{Mode: Acting, Slaves: 1, Knows: knows}}
		playStory(t, Layout{Voters: 3, Replicas: 1, Groups: groups}, 60, func(s story) {
			s.begin(Crash(down))
			s.wait(30)
			s.seeNow(s.peers[:1], s.layoutListed()...)
			s.begin(Hang("a0"))
			s.see(16, s.peers[:1], unlisted(s.broker("a0").run.addr))
			s.end()
		})
	}
}

// probedBroker is an invented broker that responds to probes.
type probedBroker struct {
	rocketmq.Registration
	config string
}

// inventProbed returns a broker that has not registered yet.
func (s story) inventProbed(number int) *probedBroker {
	l, b := s.newProcess(s.host), &probedBroker{Registration: invent(number, 0)}
	b.Addr, b.config = fmt.Sprint(s.host.IP, ":", 10000+number), "brokerName="+b.Broker
	port, err := l.Listen(net.ListenConfig{}, b.Addr)
	must(err)
	serve := func(*rocketmq.Frame) *rocketmq.Frame { return &rocketmq.Frame{Body: []byte(b.config)} }
	go func() {
		for nc, err := port.Accept(); err == nil; nc, err = port.Accept() {
			s.spawn(func() { l.read(&conn{Conn: nc.(*network.Conn)}, serve) })
		}
	}()
	return b
}

// inventOrphans registers brokers with n1, and then kills n1.
func (s story) inventOrphans(n int) (all []*probedBroker) {
	l := s.dial(s.peer("n1"))
	for i := range n {
		b := s.inventProbed(i)
		l.send(b.Frame())
		all = append(all, b)
	}
	s.begin(Crash("n1"))
	return all
}

func TestOrphanChangesItsIdentity(t *testing.T) {
	configs := []string{"brokerName=other", "brokerClusterName=other", "brokerId=1", "brokerRole=SLAVE"}
	playStory(t, threePeers, 20, func(s story) {
		orphans := s.inventOrphans(len(configs) + 2)
		unchanged, neverVerified := orphans[len(configs)], orphans[len(configs)+1]
		neverVerified.config = configs[0]
		s.wait(20)
		var removed []sight
		for i, config := range configs {
			orphans[i].config, removed = config, append(removed, unlisted(orphans[i].Addr))
		}
		s.see(22, s.peers[:1], removed...)
		s.seeNow(s.peers[:1], listed(neverVerified.Registration)...)
		s.wait(105)
		s.seeNow(s.peers[:1], append(listed(unchanged.Registration), unlisted(neverVerified.Addr))...)
		s.end()
	})
}

// TestUnwantedBrokersAreNotOrphans has brokers that respond to probes, but whose silence a dead replica cannot explain.
// A real orphan stays, although a stranger on its host sends denied registrations in its name.
func TestUnwantedBrokersAreNotOrphans(t *testing.T) {
	playStory(t, Layout{Voters: 3, Replicas: 1, Groups: []Group{{}}}, 20, func(s story) {
		voters := s.peers[:3]
		stuck, moved, denied, orphan := s.inventProbed(0), s.inventProbed(1), s.inventProbed(2), s.inventProbed(3)
		s.renewAt(denied.Registration, 30, voters...)
		closeLines(s.registerAt(orphan.Registration, s.peers...)[:3]...)
		policy := fmt.Sprintf(`mode: enforce\nallow: [{role: read}, {role: admin, from: [%s, %s, %s]}, `+
			`{role: broker, names: [a, invented-0, invented-1]}]`, voters[0].host.IP, voters[1].host.IP, voters[2].host.IP)
		response, ok := voters[0].http("PUT", "/v1/access", `{"force": true, "policy": "`+policy+`"}`)
		s.check(ok, "apply the policy: %s", response)
		s.begin(Crash("n3"))
		stranger := s.dial(voters[0])
		stranger.every(duration(1), duration(10), func() { stranger.query(orphan.Frame()) })
		s.check(!stranger.query(denied.Frame()).isOK(), "the policy denies nothing")
		s.wait(15)
		s.registerAt(stuck.Registration, voters...)
		closeLines(s.registerAt(moved.Registration, voters...)...)
		s.see(125, voters, unlisted(stuck.Addr), unlisted(moved.Addr), unlisted(denied.Addr))
		s.seeNow(voters, listed(orphan.Registration)...)
		s.end()
	})
}

// TestMovedBrokerBecomesAnOrphan has brokers that move to one peer while a replica is down. That peer then fails too.
func TestMovedBrokerBecomesAnOrphan(t *testing.T) {
	for _, to := range []string{"n0", "n1"} {
		playStory(t, Layout{Voters: 3, Replicas: 1, Groups: []Group{{}}}, 20, func(s story) {
			s.begin(Crash("n3"))
			s.wait(10)
			closes, staysConnected := s.inventProbed(0).Registration, s.inventProbed(1).Registration
			s.registerAt(staysConnected, s.peer("n2"), s.peer(to))
			closeLines(s.registerAt(closes, s.peer("n2"), s.peer(to))[0])
			s.wait(2)
			s.begin(Crash(to))
			s.wait(190)
			s.seeNow(s.peers[2:3], listed(closes, staysConnected)...)
			s.end()
		})
	}
}

// TestHungOrphanWithMixedProfiles has a replica that would probe for longer than the leader waits. Its link becomes
// faster than it was during the handshake, so a result sent at the replica's deadline arrives before the leader's.
func TestHungOrphanWithMixedProfiles(t *testing.T) {
	layout := Layout{Voters: 3, Replicas: 1, WANReplicas: true, Sites: 2, RoundTripMS: 80, Groups: []Group{{Knows: "n1"}}}
	playStory(t, layout, 60, func(s story) {
		s.net.SetRoundTrip(duration(0.06))
		s.begin(Crash("n1"))
		s.wait(30)
		s.seeNow(s.peers[:1], s.layoutListed()...)
		s.begin(Hang("a0"))
		s.see(60, s.peers[:1], unlisted(s.broker("a0").run.addr))
		s.end()
	})
}
