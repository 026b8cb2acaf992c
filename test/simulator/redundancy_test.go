package simulator

import (
	"strings"
	"testing"
)

// reports reports whether every running peer has a finding of a rule.
func (s story) reports(rule string) bool {
	for _, p := range s.peers {
		if s.metric(p, `namesrv_findings\{rule="`+rule+`"\}`) < 1 {
			return false
		}
	}
	return true
}

// pages reports whether a metric is above the threshold of its critical alert.
func (s story) pages() bool {
	return s.metric(s.peers[0], "namesrv_masterless_seconds") > 180 ||
		s.metric(s.peers[0], "namesrv_unrouted_seconds") > 120
}

func (s story) wantCalm(after string) {
	body, ok := s.peers[0].http("GET", "/v1/findings", "")
	for _, rule := range []string{"redundancy-lost", "no-master", "broker-died", "no-in-sync-slave"} {
		s.check(ok && !strings.Contains(string(body), rule), "after %s: %s", after, body)
	}
	s.check(!s.pages(), "%s pages", after)
}

func TestDeadSlaveIsReportedUntilDismissed(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: []Group{{Slaves: 1}}}, 45, func(s story) {
		s.begin(Crash("a1"))
		s.wait(110)
		s.wantCalm("a short absence")
		restart := s.stopPeer(s.peers[0])
		restart()
		s.wait(45)
		s.check(s.reports("redundancy-lost"), "the slave is not reported")
		s.check(!s.pages(), "a dead slave pages")
		found := s.shows(s.peers[0], "/v1/findings", "namesrv broker evict --broker a ")
		_, addr, _ := strings.Cut(found, "evict --broker a ")
		addr, _, _ = strings.Cut(addr, `"`)
		body, ok := s.peers[1].http("DELETE", "/v1/brokers/"+addr+"?broker=a", "")
		s.check(ok, "the dismissal of %s failed: %s", addr, body)
		s.wait(3) // a peer reuses a recent report
		s.wantCalm("the dismissal")
		s.end()
	})
}

func TestDeadMemberOfAControllerGroupReturnsElsewhere(t *testing.T) {
	playStory(t, Layout{Voters: 1, Groups: []Group{{Mode: Controlled, Slaves: 2}}}, 45, func(s story) {
		restart := s.begin(Move(s.group("a").master().broker.name))
		s.wait(170)
		s.check(s.reports("redundancy-lost"), "the former master is not reported")
		s.check(!s.pages(), "a failover pages")
		restart()
		s.wait(60)
		s.wantCalm("its return")
		s.end()
	})
}

func TestDeathsPage(t *testing.T) {
	for name, slaves := range map[string]int{"no master": 1, "no route": 0} {
		t.Run(name, func(t *testing.T) {
			playStory(t, Layout{Voters: 1, Groups: []Group{{Slaves: slaves}}}, 45, func(s story) {
				restart := s.begin(Crash("a0"))
				s.wait(220)
				s.check(s.pages(), "nobody is paged")
				restart()
				s.wait(45)
				s.wantCalm("the restart")
				s.end()
			})
		})
	}
}

func TestIntendedChangesPageNobody(t *testing.T) {
	layout := Layout{Voters: 1, Groups: []Group{{Slaves: 1}, {Mode: Controlled, Slaves: 2}, {}}}
	playStory(t, layout, 45, func(s story) {
		for _, name := range []string{"a1", "a0", "b0", "b1", "b2", "c0"} {
			restart := s.begin(Stop(name))
			s.wait(30)
			s.check(!s.pages(), "the restart of %s pages", name)
			restart()
			s.wait(30)
		}
		s.wantCalm("a rolling restart")
		s.begin(Elect("b"), CreateTopic("c"))
		s.wait(30)
		s.begin(DeleteTopic("c"), Drain("a"))
		s.wait(30)
		s.begin(Stop("a0"), Stop("c0"), Stop(s.group("b").master().broker.name))
		s.wait(240)
		s.wantCalm("a switchover, a deletion and intended stops")
		s.end()
	})
}
