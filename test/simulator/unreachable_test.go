package simulator

import "testing"

// TestUnreachableLeaderHandsOver checks that a leader to which no majority can connect is replaced once, and in time.
func TestUnreachableLeaderHandsOver(t *testing.T) {
	blocked := Block("*", "n0")
	for name, tt := range map[string]struct {
		layout  Layout
		faults  []Step
		serving []string
	}{
		"three voters":    {Layout{Voters: 3}, []Step{blocked}, []string{"n1", "n2"}},
		"regions":         {Layout{Voters: 3, Sites: 3, RoundTripMS: 150}, []Step{blocked}, []string{"n1", "n2"}},
		"WAN profile":     {Layout{Voters: 3, Sites: 3, RoundTripMS: 400, WAN: true}, []Step{blocked}, []string{"n1", "n2"}},
		"a voter is down": {Layout{Voters: 5}, []Step{blocked, PowerOff("n1")}, []string{"n2", "n3", "n4"}},
		"two unreachable voters that reach each other": {
			Layout{Voters: 5},
			[]Step{
				Block("n2", "n0"), Block("n3", "n0"), Block("n4", "n0"),
				Block("n2", "n1"), Block("n3", "n1"), Block("n4", "n1"),
			},
			[]string{"n2", "n3", "n4"},
		},
		"only the leader reaches another voter": {
			Layout{Voters: 5},
			[]Step{blocked, Block("n2", "n1"), Block("n3", "n1"), Block("n4", "n1")},
			[]string{"n2", "n3", "n4"},
		},
		"a slow voter would hand back": {
			Layout{Voters: 5},
			[]Step{DiskSlow("n1", 0.6), Block("n2", "n0"), Block("n3", "n0"), Block("n4", "n0")},
			[]string{"n2", "n3", "n4"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			tt.layout.Groups = []Group{{}}
			playStory(t, tt.layout, 40, func(s story) {
				defer s.expectElections(1)()
				defer s.begin(tt.faults...)()
				s.within(30, "n0 has a successor", func() bool { return s.lastLeader().name != "n0" })
				s.wait(30)
				for _, name := range tt.serving {
					s.check(s.metric(s.peer(name), "namesrv_alone") == 0, "%s is still isolated", name)
				}
			})
		})
	}
}

// TestUnreachableLeaderAfterRestarts covers followers that have never reached the leader since they started.
func TestUnreachableLeaderAfterRestarts(t *testing.T) {
	playStory(t, threePeers, 40, func(s story) {
		leader, followers := s.roles("leader")
		defer s.expectElections(1)()
		for _, p := range followers {
			defer s.begin(Block(p.name, leader.name))()
			s.begin(Crash(p.name))()
			s.wait(5)
		}
		s.within(25, "the leader has a successor", func() bool { return s.lastLeader() != leader })
		s.awaitReady(followers...)
	})
}

// TestBlockedLinksKeepTheLeader covers the faults that another leader would not cure.
func TestBlockedLinksKeepTheLeader(t *testing.T) {
	blocked := Block("*", "n0")
	for name, tt := range map[string]struct {
		voters int
		faults []Step
	}{
		"one link":                    {3, []Step{Block("n1", "n0")}},
		"a minority":                  {5, []Step{Block("n1", "n0"), Block("n2", "n0")}},
		"two voters":                  {2, []Step{blocked}},
		"the third voter is down":     {3, []Step{blocked, Crash("n2")}},
		"one-way link between others": {3, []Step{blocked, Block("n1", "n2")}},
		"others lose large packets":   {3, []Step{blocked, Narrow("n1", "n2")}},
	} {
		t.Run(name, func(t *testing.T) {
			playStory(t, Layout{Voters: tt.voters, Groups: []Group{{}}}, 40, func(s story) {
				defer s.expectElections(0)()
				defer s.begin(tt.faults...)()
				s.wait(40)
			})
		})
	}
}

// TestDNSOutageKeepsTheLeader restarts the followers without DNS, so that only the leader knows any address.
func TestDNSOutageKeepsTheLeader(t *testing.T) {
	playStory(t, threePeers, 40, func(s story) {
		_, followers := s.roles("leader")
		defer s.expectElections(0)()
		defer s.begin(NoDNS())()
		for _, p := range followers {
			s.begin(Crash(p.name))()
			s.wait(25)
		}
	})
}

// expectElections counts the elections from now until shortly after the result is called, when faults have healed.
func (s story) expectElections(want int) (verify func()) {
	before := s.timeline.lastElection()
	return func() {
		s.wait(15)
		got := s.timeline.lastElection().number - before.number
		s.check(got == want, "%d elections, want %d", got, want)
	}
}
