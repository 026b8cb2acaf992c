//go:build system || long

// These schedules have many variants, large fleets or long faults, which take too long for the first tier.
// "scripts/test large" runs them.

package simulator

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"namesrv/test/simulator/network"
)

// TestOutages lets the whole network fail for up to a minute, at each phase of the brokers' rhythm. No broker may be
// removed from the stored tables, or be missing one second after a peer has a leader again. The eight brokers have
// different phases themselves.
func TestOutages(t *testing.T) {
	lengths, phases := 20.0, 15.0
	if os.Getenv("NAMESRV_LONG") != "" {
		lengths, phases = 5, 5
	}
	for length := lengths; length <= 60; length += lengths {
		for at := 110.0; at < 140 && !t.Failed(); at += phases {
			playOutage(t, at, length)
		}
	}
}

// TestFirewallAndOutage lets the network fail where only brokers may open connections.
func TestFirewallAndOutage(t *testing.T) {
	layout := Layout{Voters: 3, Groups: slices.Repeat([]Group{{Firewalled: true}}, 8)}
	for _, at := range []float64{80, 90, 100} {
		lacksLine(t, playUntil(t, at+70, layout, Outage().At(at).For(20)), removedLine)
	}
}

// TestSlowPeerWithAJournalAnswersInTime promises that the waits of one query do not add up to the client's timeout. The
// disk is just so slow that the peer is isolated only now and then.
func TestSlowPeerWithAJournalAnswersInTime(t *testing.T) {
	for _, write := range []float64{0.9, 1.1, 1.9} {
		steps := []Step{CreateTopic("e").At(60), DeleteTopic("e").At(70), DiskSlow("n2", write).At(80).For(100)}
		for at := 81.0; at < 180; at += 0.7 {
			steps = append(steps, CreateTopic(groupName(int(at)%4)).At(at))
		}
		play(t, fleet, steps...)
	}
}

func TestReplicaWithAFullDiskPassesTopicsOn(t *testing.T) {
	layout := Layout{Voters: 3, Replicas: 1, Groups: []Group{{Knows: "n3"}, {}}}
	play(t, layout, DiskFull("n3").At(80).For(200), CreateTopic("b").At(81), CreateTopic("a").At(90))
}

func TestDisksOfTheLeadersFail(t *testing.T) {
	play(t, fleet, DiskFull("n0").At(60).For(100), DiskHangs("n1").At(170).For(110))
}

func TestMastersDieWithoutAMajority(t *testing.T) {
	layout := Layout{Voters: 3, Groups: slices.Repeat([]Group{{Mode: Controlled, Slaves: 1}}, 8)}
	steps := []Step{Crash("n0").At(90).For(50), Crash("n1").At(90).For(50), DiskSlow("n2", 0.1).At(130).For(30)}
	for i := range layout.Groups {
		steps = append(steps, CreateTopic(groupName(i)).At(95), Crash(groupName(i)+"0").At(100).For(80))
	}
	play(t, layout, steps...)
}

// TestSilentBrokersStay promises that the peers ask a broker whose registration is overdue, and keep it in these cases.
func TestSilentBrokersStay(t *testing.T) {
	const seconds = 60
	cutOff := func(cuts ...Step) func(story) {
		return func(s story) {
			defer s.begin(cuts...)()
			s.wait(seconds)
		}
	}
	for name, silence := range map[string]func(story){
		"one peer hears it":       cutOff(Cut("a0", "n0"), Cut("b0", "n1"), Cut("b0", "n2")),
		"no other broker answers": cutOff(Cut("a0", "*"), Cut("b0", "*"), Cut("c0", "*")),
		"it answers": func(s story) {
			s.inTurn(s.broker("a0").run.registering, func() { s.wait(seconds + 10) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			result := playStory(t, threeBrokers, 110, func(s story) {
				defer s.keep(s.peers, s.layoutListed()...)()
				silence(s)
				s.checkQueried(true)
			})
			lacksLine(t, result, "broker removed")
		})
	}
}

// TestOrphansOutliveTheirPeer keeps brokers beyond every timeout, and then lets two of them die.
func TestOrphansOutliveTheirPeer(t *testing.T) {
	for name, c := range map[string]struct {
		peer  string
		fault Step
	}{
		"leader":      {"n0", Crash("n0")},
		"follower":    {"n1", Stop("n1")},
		"replica":     {"n3", PowerOff("n3")},
		"partitioned": {"n1", Cut("n1", "*")},
	} {
		t.Run(name, func(t *testing.T) {
			groups := []Group{{Knows: c.peer, Slaves: 1}, {Knows: c.peer, Mode: Acting},
				{Knows: c.peer, Mode: Controlled}}
			playStory(t, Layout{Voters: 3, Replicas: 1, Groups: groups}, 60, func(s story) {
				s.begin(c.fault)
				s.wait(200)
				s.seeNow(s.peers[2:3], s.layoutListed()...)
				s.begin(Crash("a0"), PowerOff("a1"))
				s.see(60, s.peers[2:3], unlisted(s.broker("a0").run.addr), unlisted(s.broker("a1").run.addr))
				s.end()
			})
		})
	}
}

// TestOrphansRegisterAgain also replaces the leader, so that the new one has never seen a member unreachable.
func TestOrphansRegisterAgain(t *testing.T) {
	layout := Layout{Voters: 3, Groups: []Group{{Knows: "n0"}, {Knows: "n0", Mode: Acting}}}
	steps := []Step{Crash("n0").At(45).For(200), Cut("a0", "n0").At(240).For(35)}
	lacksLine(t, playUntil(t, 330, layout, steps...), removedLine)
	lacksLine(t, playUntil(t, 330, layout, append(steps, Transfer("n0").At(258))...), removedLine)
}

// TestOrphansInALargeFleet includes a network failure that lasts longer than a single dead orphan stays.
func TestOrphansInALargeFleet(t *testing.T) {
	result := playStory(t, threePeers, 20, func(s story) {
		orphans := s.inventOrphans(400)
		s.wait(20)
		heal := s.net.Cut(func(from, to *network.Host) bool { return from == s.host || to == s.host })
		s.wait(70)
		heal()
		s.wait(170) // beyond the second timeout that a silent fleet gets
		s.seeNow(s.peers[:1], listed(orphans[0].Registration, orphans[399].Registration)...)
		s.end()
	})
	lacksLine(t, result, removedLine)
}

// TestVolumesAreSecondsApart promises that the peer which the others contradict gives no current answer, and that
// writes after the restore stay. After an election between the copies, both histories have the same term, or the lost
// one has a later one.
func TestVolumesAreSecondsApart(t *testing.T) {
	for name, steps := range map[string][]Step{
		"earlier term": setBackAll(130),
		"same term":    setBackAll(130, Transfer("n1").At(80.5)),
		"later term":   setBackAll(130, Transfer("n1").At(80.5), Transfer("n0").At(83), Transfer("n2").At(85)),
		"late line":    setBackAll(101, Transfer("n1").At(80.5), Cut("n2", "*").At(100).For(30)),
	} {
		t.Run(name, func(t *testing.T) {
			result := play(t, fleet, steps...)
			hasLine(t, result, "n2 ", "exits", "restore of volumes")
			lacksLine(t, result, "n0    exits")
			lacksLine(t, result, "n1    exits")
		})
	}
}

func TestVolumesStartTogether(t *testing.T) {
	for seed := range uint64(4) {
		report(t, Run(t, Schedule{Seed: seed, Layout: threePeers, Steps: []Step{
			Copy("n0").At(40), Copy("n1").At(40), CreateTopic("a").At(41), Copy("n2").At(50),
			SetBack("n0").At(60).For(1), SetBack("n1").At(60).For(1), SetBack("n2").At(60).For(1)}}))
	}
}

// TestSplitRegistrationOutlastsFaults has brokers whose data versions the peers mostly do not log.
func TestSplitRegistrationOutlastsFaults(t *testing.T) {
	layout := Layout{Voters: 3, Groups: []Group{{Splits: true, Slaves: 1}, {Splits: true, Knows: "n2"}}}
	for name, steps := range map[string][]Step{
		"changed topics": {CreateTopic("a").At(110), CreateTopic("a").At(150), DeleteTopic("a").At(200)},
		"a partition": {
			Cut("n2", "n0").At(110).For(50), Cut("n2", "n1").At(110).For(50),
			CreateTopic("a").At(120), CreateTopic("b").At(125),
		},
		"restarts":     {Stop("a0").At(110).For(5), Crash("n2").At(150).For(5)},
		"a lost store": {CreateTopic("b").At(20), LoseStore("b").At(110).For(5)},
	} {
		t.Run(name, func(t *testing.T) { playUntil(t, 240, layout, steps...) })
	}
}

// countEntries returns the number of log entries, apart from the writes of the simulator's own KV counter.
func (s story) countEntries() int {
	s.within(5, "the KV counter is stored", func() bool { return s.stored == s.written })
	return int(s.metric(s.peers[0], "namesrv_raft_applied_index")) - s.written
}

// TestUnchangedFleetIsIdle checks that nothing is logged, and that a broker with forceRegister=false sends no tables.
func TestUnchangedFleetIsIdle(t *testing.T) {
	groups := []Group{
		{Slaves: 1, Settings: []Settings{{QueriesFirst: true}, {QueriesFirst: true}}}, {},
		{Splits: true, Slaves: 1, Settings: []Settings{{Compresses: true}}}, {Splits: true, Release: keepsDataVersion},
	}
	for _, deletes := range []bool{false, true} {
		playStory(t, Layout{Voters: 3, DeletesTopics: deletes, Groups: groups}, 40, func(s story) {
			s.begin(CreateLMQ("a"), CreateTopic("a"), CreateLMQ("c"), ChangeQueues("c"))
			s.wait(1)
			s.restartAndDial(s.peers[2])
			measure := func() (entries, tables int) {
				return s.countEntries(), s.broker("a0").run.tablesSent + s.broker("a1").run.tablesSent
			}
			s.wait(100)
			entries, tables := measure()
			s.wait(130)
			entriesNow, tablesNow := measure()
			s.check(entriesNow == entries, "%d new log entries", entriesNow-entries)
			s.check(tablesNow == tables, "%d more tables", tablesNow-tables)
			s.end()
		})
	}
}

// atDistances runs a schedule with round trips between regions, in the profile for each.
func atDistances(t *testing.T, seconds float64, layout Layout, steps ...Step) {
	for _, layout.RoundTripMS = range []int{150, 240, 400} {
		layout.WAN = layout.RoundTripMS > 250
		t.Run(fmt.Sprint(layout.RoundTripMS, "ms"), func(t *testing.T) { playUntil(t, seconds, layout, steps...) })
	}
}

func TestTransferAcrossRegions(t *testing.T) {
	atDistances(t, 170, Layout{Voters: 3, Sites: 3, Groups: []Group{{}}},
		Transfer("n1").At(60), Transfer("n2").At(105), Transfer("n0").At(150))
}

// TestOutageAcrossRegions has brokers in sites without a voter. With the WAN profile, it also shows that route queries
// get their responses before the peers are isolated.
func TestOutageAcrossRegions(t *testing.T) {
	atDistances(t, 190, Layout{Voters: 3, Sites: 6, Groups: make([]Group, 6)},
		PowerOff("f0").At(115), Outage().At(160).For(20))
}

func TestMasterMovesAndDiesAcrossRegions(t *testing.T) {
	atDistances(t, 170, Layout{Voters: 3, Sites: 3, Groups: []Group{{Mode: Controlled, Slaves: 2}}},
		Elect("a").At(80), PowerOff("a0").At(120))
}

// TestPingMeetsAResetAtOtherPhases repeats TestPingMeetsAReset across the rest of the registration interval.
func TestPingMeetsAResetAtOtherPhases(t *testing.T) {
	for at := 204.0; at < 230; at += 4 {
		playProbeReset(t, at)
	}
}

// TestUnregistrationDuringReplay stops a broker that only a journal has, just as the quorum returns. The replay can add
// it to the routes after another peer has acknowledged its unregistration, but only until its end is replayed too.
func TestUnregistrationDuringReplay(t *testing.T) {
	layout := Layout{Voters: 3, Sites: 2, RoundTripMS: 400, WAN: true, Groups: []Group{{}, {}}}
	for _, delay := range []float64{0, 0.3, 0.6, 0.9, 1.2, 1.5, 1.8, 2.1} {
		playStory(t, layout, 60, func(s story) {
			restart := s.begin(Stop("a0"))
			s.wait(10)
			heal := s.begin(Cut("n0", "n1"), Cut("n0", "n2"), Cut("n1", "n2"), Cut("a0", "n0"))
			s.awaitIsolated(s.peers[2])
			restart()
			s.wait(30)
			heal()
			s.within(30, "n0 rejoins", func() bool { return s.metric(s.peers[0], "namesrv_alone") == 0 })
			s.wait(delay)
			defer s.begin(Stop("a0"))()
			s.wait(passOnTime.Seconds())
			s.seeNow(s.peers, unlisted(s.broker("a0").run.addr))
		})
	}
}

// TestNewLeaderHasDeadConnections elects a leader without the vote of n4, to which all its idle Raft connections were
// dropped by a proxy. TCP keep-alive has not detected that yet (seed 441543499).
func TestNewLeaderHasDeadConnections(t *testing.T) {
	for name, layout := range map[string]Layout{"voter": {Voters: 5}, "replica": {Voters: 4, Replicas: 1}} {
		t.Run(name, func(t *testing.T) {
			layout.Groups = []Group{{}}
			result := playStory(t, layout, 20, func(s story) {
				for _, next := range []string{"n0", "n1", "n2", "n3", "n0"} { // leaves each with idle connections
					s.begin(Transfer(next))
					s.wait(2)
				}
				s.begin(Forget("n4"))
				s.wait((forgetTime + calmTime).Seconds() + 1)
				s.loseHost("leader")
				s.end()
			})
			if result.Reached[soleHostLoss] != 1 {
				t.Error("the loss of the host was not checked")
			}
		})
	}
}

// TestBusyGroupsRarelyWrite counts the log entries in eleven busy minutes, and in as many idle ones.
func TestBusyGroupsRarelyWrite(t *testing.T) {
	playLogs(t, threePeers, 2, func(s *logStory) {
		entriesIn := func(seconds, messagesPerSecond int) int {
			before := s.countEntries()
			for range seconds {
				s.a.log.offset += messagesPerSecond
				s.b.log.offset += messagesPerSecond
				s.wait(1)
			}
			return s.countEntries() - before
		}
		entriesIn(200, 1) // the puppets leave the routes, because they no longer register
		busy, _, idle := entriesIn(660, 1), entriesIn(400, 0), entriesIn(660, 0)
		s.check(busy == 2 && idle == 0, "%v entries while busy, and %v while idle", busy, idle)
	})
}

func TestRestartsOfPeersChangeNoElectionWithMoreSeeds(t *testing.T) { compareHistories(t, 3, 12) }
