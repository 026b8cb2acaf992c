package simulator

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

func (s story) takesLargeWrite(p *peer) bool {
	return s.dialFrom(p).query(rocketmq.PutKV("test", "large", padding)).isOK()
}

func (s story) dialFrom(p *peer) line { return line{s.newProcess(p.host), p} }

func (s story) awaitFinding(p *peer, rule string) {
	s.within(40, p.name+" finds "+rule, func() bool {
		text, _ := p.http("GET", "/v1/findings", "")
		return bytes.Contains(text, []byte(`"`+rule+`"`))
	})
}

func countLines(result Result, text string) int {
	return count(result.Log, func(line string) bool { return strings.Contains(line, text) })
}

func TestClusterFormsWithSlowDNS(t *testing.T) {
	playStory(t, threePeers, 0, func(s story) {
		defer s.begin(SlowDNS())()
		s.begin(Crash("n0"), Crash("n1"), Crash("n2"))() // they may have resolved the names already
		s.within(20, "a cluster", func() bool { return !slices.ContainsFunc(s.peers, func(p *peer) bool { return !s.takesLargeWrite(p) }) })
		s.awaitFinding(s.peers[1], "dns-fails")
	})
}

func TestDNSDiesWithTheLeader(t *testing.T) {
	playStory(t, threePeers, 60, func(s story) {
		defer s.begin(PowerOff("n0"), NoDNS(), Forget("n1"))()
		s.within(10, "writes", func() bool { return s.takesLargeWrite(s.peers[1]) })
		s.awaitFinding(s.peers[1], "dns-fails")
	})
}

// TestMachineIsReset promises that the leader does not wait on its connections to the former process of a member.
func TestMachineIsReset(t *testing.T) {
	playStory(t, threePeers, 60, func(s story) {
		restart := s.begin(PowerOff("n2"))
		s.wait(15)
		restart()
		s.within(2, "writes", func() bool { return s.takesLargeWrite(s.peers[2]) })
	})
}

func TestLeaderLosesLargePackets(t *testing.T) {
	playStory(t, threePeers, 60, func(s story) {
		defer s.begin(Narrow("n0", "*"))()
		s.within(30, "writes", func() bool { return s.takesLargeWrite(s.peers[1]) })
		s.awaitIsolated(s.peers[0])
		for _, p := range s.peers {
			s.awaitFinding(p, "large-packets-lost")
		}
		s.within(10, "cluster health fails", func() bool {
			text, _ := s.peers[1].http("GET", "/v1/health", "")
			return bytes.Contains(text, []byte("n0 is isolated"))
		})
	})
}

func TestAllLinksLoseLargePackets(t *testing.T) {
	result := play(t, threePeers, Narrow("*", "*").At(60).For(300))
	if terms := countLines(result, "leading"); terms > 2 {
		t.Errorf("%d leaders", terms)
	}
}

// TestMachineWithServerAndMasterIsReset promises that request 901 soon ceases to name the former self of an acting master.
func TestMachineWithServerAndMasterIsReset(t *testing.T) {
	playStory(t, Layout{Voters: 1, Groups: []Group{{Mode: Acting, Slaves: 1, On: "n0"}}}, 60, func(s story) {
		former, p := s.broker("a0").run.addr, s.peers[0]
		restart := s.begin(PowerOff("n0"))
		defer s.begin(Crash("a0"))() // a real master waits for its removal before it registers
		s.wait(5)
		restart()
		s.within(22, "the former master is gone", func() bool {
			response := p.client.call(p, rocketmq.MemberGroupOf(cluster, "a"))
			return response.isOK() && !bytes.Contains(response.Body, []byte(former)) && bytes.Contains(response.Body, []byte(s.broker("a1").run.addr))
		})
	})
}

// TestPeersConnectionsAreForgotten promises that the leader does not try its dead connections to a member one after another.
func TestPeersConnectionsAreForgotten(t *testing.T) {
	playStory(t, threePeers, 60, func(s story) {
		s.begin(Forget("n2"))
		s.within(15, "writes", func() bool { return s.takesLargeWrite(s.peers[2]) })
	})
}

// TestQuorumWithAPeerThatResolvesNoNames has a leader whose only follower has started during a DNS outage. The leader
// still has that follower's address, so it can commit the removal of a broker that is partitioned with the third peer.
func TestQuorumWithAPeerThatResolvesNoNames(t *testing.T) {
	result := play(t, Layout{Voters: 3, Groups: []Group{{On: "n1"}, {}, {}, {}}},
		Transfer("n2").At(90), Crash("n0").At(120).For(10), NoDNS().At(125).For(100), Cut("*", "n1").At(140).For(80))
	hasLine(t, result, "n2 ", "liveness: broker removed: broker=a ")
}
