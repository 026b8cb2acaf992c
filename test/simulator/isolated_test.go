package simulator

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// fleet has three peers and eight brokers. Three of them share hosts with peers.
var fleet = Layout{Voters: 3, Groups: []Group{{On: "n0"}, {On: "n1"}, {On: "n2"}, {}, {}, {}, {Slaves: 1}}}

// play runs a written schedule.
func play(t *testing.T, layout Layout, steps ...Step) Result {
	t.Helper()
	result := Run(t, Schedule{Seed: 1, Layout: layout, Steps: steps})
	report(t, result)
	return result
}

func TestQuietFleet(t *testing.T) {
	layout := Layout{Voters: 3, Replicas: 1, Groups: []Group{{}, {Slaves: 1, Uses217: true}, {Mode: Acting, Slaves: 1}, {Mode: Controlled, Slaves: 2}}}
	play(t, layout, CreateTopic("a").At(80), CreateTopic("b").At(80), DeleteTopic("a").At(90), Drain("c").At(90), Elect("d").At(100),
		Transfer("n1").At(110), ChangeRole("n3").At(120), Replace("n2").At(130))
}

func TestRestartEndsAWipeWithoutAMajority(t *testing.T) {
	play(t, fleet, Wipe("d").At(80), Crash("n0").At(90).For(40), Crash("n1").At(90).For(40), Stop("d0").At(100).For(5))
}

func TestSlowFollowerShowsChanges(t *testing.T) {
	steps := []Step{CreateTopic("e").At(70), DiskSlow("n2", 4).At(80).For(100), Wipe("d").At(110), DeleteTopic("e").At(111), Crash("f0").At(112).For(70)}
	for at := 81.0; at < 180; at += 2 {
		steps = append(steps, CreateTopic("a").At(at), Drain("b").At(at+1))
	}
	play(t, fleet, steps...)
}

// TestOutageEndsDuringAProbe ends an outage just before broker d closes a connection on which a registration has timed out.
// Peer n2 rejoins the cluster while it probes d, and cancels the probe. That must not count as a failed probe.
func TestOutageEndsDuringAProbe(t *testing.T) { playOutage(t, 125, 15) }

func playOutage(t *testing.T, at, length float64) {
	t.Helper()
	layout := Layout{Voters: 3, Groups: append(slices.Clone(fleet.Groups[:6]), Group{Mode: Acting, Slaves: 1})}
	result := play(t, layout, Outage().At(at).For(length), allListedWithLeader().At(at+length))
	lacksLine(t, result, "liveness: broker removed")
}

// allListedWithLeader demands all brokers in the responses of each peer, from one second after it has a leader.
func allListedWithLeader() Step {
	return action("allListedWithLeader", func(w *world) {
		for _, p := range w.peers {
			w.spawn(func() {
				for !p.client.call(p, rocketmq.GetKV(cluster, "counter")).isOK() && w.sleep(w.ctx, 20*time.Millisecond) {
				}
				for pause := time.Second; w.sleep(w.ctx, pause); pause = 500 * time.Millisecond {
					response := p.client.call(p, rocketmq.RouteOf(sharedTopic))
					w.expect(listsLive, response.Frame == nil || len(w.parseRoute(response.Body).ids) == len(w.brokers), p.name, "%s lacks a broker", p)
				}
			})
		}
	})
}

func lacksLine(t *testing.T, result Result, text string) {
	t.Helper()
	if at := slices.IndexFunc(result.Log, func(line string) bool { return strings.Contains(line, text) }); at >= 0 {
		t.Errorf("unwanted line in the log: %s", result.Log[at])
	}
}

// shows demands that the response of a peer's HTTP port has one text, and lacks another.
func shows(peer, path, has, lacks string) Step {
	return action("shows", func(w *world) {
		text, _ := w.peer(peer).http("GET", path, "")
		w.expect(leavesNoTrace, bytes.Contains(text, []byte(has)) && !bytes.Contains(text, []byte(lacks)), peer, "%s answers %s", path, text)
	}, peer, path)
}

// withoutMajority returns the given steps, and leaves n2 alone from 90 s to 130 s.
func withoutMajority(steps ...Step) []Step {
	return append(steps, Crash("n0").At(90).For(40), Crash("n1").At(90).For(40))
}

func TestCleanStopWithoutAMajority(t *testing.T) {
	play(t, fleet, withoutMajority(Stop("d0").At(100).For(60),
		shows("n0", "/v1/events", "the broker was stopped", "probably ended").At(140), shows("n0", "/v1/findings", "[", "broker-died").At(150))...)
}

func TestRefusedDeletionAsksForARepetition(t *testing.T) {
	play(t, fleet, withoutMajority(action("delete", func(w *world) {
		response := w.peer("n2").client.call(w.peer("n2"), &rocketmq.Frame{Code: rocketmq.CodeDeleteTopic, Fields: map[string]string{"topic": "d"}})
		w.expect(keepsChanges, !response.isOK() && strings.Contains(response.Remark, "repeat this command"), "n2", "answer: %s", response)
	}).At(100))...)
}

// TestJournalIsHandedOver promises that the returning peers soon know what only the survivor has heard, and that a broker which has
// died meanwhile does not return.
func TestJournalIsHandedOver(t *testing.T) {
	layout := Layout{Voters: 3, Groups: []Group{{Uses217: true}, {}, {}, {}, {}}}
	steps := withoutMajority(CreateTopic("a").At(128), Move("b0").At(110).For(1), PowerOff("c0").At(88).For(70))
	for _, peer := range []string{"n0", "n1", "n2"} {
		steps = append(steps, shows(peer, "/v1/topics/a-1/route", "queueDatas", "error").At(134),
			shows(peer, "/v1/topics/b/route", "192.0.2.9:", "192.0.2.5:").At(134), shows(peer, "/v1/topics/shared/route", "192.0.2.7:", "192.0.2.6:").At(139.5))
	}
	for at := 129.0; at < 145; at += 0.5 {
		steps = append(steps, shows("n2", "/v1/topics/shared/route", "192.0.2.9:", "192.0.2.6:").At(at))
	}
	play(t, layout, steps...)
}

// TestMajoritySupersedesTheJournal cuts a peer off from the others, and later from the brokers, which go on changing.
func TestMajoritySupersedesTheJournal(t *testing.T) {
	play(t, fleet, CreateTopic("d").At(70), Cut("n2", "n0").At(80).For(60), Cut("n2", "n1").At(80).For(60), Move("e0").At(90).For(1),
		Cut("n2", "*").At(120).For(20), DeleteTopic("d").At(138), Move("e0").At(125).For(1), Stop("f0").At(122).For(40))
}

func TestStopWhileARegistrationWaitsForTheDisks(t *testing.T) {
	play(t, fleet, DiskSlow("n0", 4).At(80).For(60), DiskSlow("n1", 4).At(80).For(60), DiskFull("n2").At(80).For(60),
		CreateTopic("a").At(81), CreateTopic("d").At(90), CreateTopic("d").At(108), Stop("d0").At(112).For(40))
}

func TestMachineDiesWithTheLeader(t *testing.T) {
	play(t, fleet, PowerOff("n0").At(110).For(50), shows("n1", "/v1/topics/shared/route", "192.0.2.2:", "192.0.2.1:").At(150))
}

func TestProxyForgetsABroker(t *testing.T) { play(t, fleet, Forget("d0").At(126)) }

func TestDeletionOfATopicThatOnlyAJournalHas(t *testing.T) {
	play(t, Layout{Voters: 3, Groups: []Group{{Knows: "n2"}, {}}},
		Cut("n2", "n0").At(80).For(50), Cut("n2", "n1").At(80).For(50), CreateTopic("a").At(90), DeleteTopic("a").At(122))
}

// TestRestartIsSeenInTwoParts promises that a restart ends a wipe, even if a peer hears the end while it is isolated, and the start later.
func TestRestartIsSeenInTwoParts(t *testing.T) {
	play(t, Layout{Voters: 3, Groups: []Group{{Knows: "n2"}, {}}}, Wipe("a").At(90), Cut("n2", "n0").At(100).For(50), Cut("n2", "n1").At(100).For(50),
		Stop("a0").At(116).For(2.2), Cut("a0", "n2").At(118).For(27))
}

// TestDemotedWhileTheDiskIsFull promises that a replica keeps its brokers even if it cannot learn that it is one.
func TestDemotedWhileTheDiskIsFull(t *testing.T) {
	play(t, Layout{Voters: 3, Groups: []Group{{Mode: Acting, Slaves: 1, Knows: "n2"}, {}}}, DiskFull("n2").At(100).For(140), ChangeRole("n2").At(130))
}

// TestOnlyPeerOfABrokerIsCutOff promises that the majority keeps the broker for two minutes after its last registration.
func TestOnlyPeerOfABrokerIsCutOff(t *testing.T) {
	play(t, Layout{Voters: 3, Groups: []Group{{Mode: Controlled, Slaves: 1, Knows: "n2"}, {}}}, CutOneWay("n2", "*").At(100).For(157))
}

// TestRegistrationSupersedesAnEnd promises that a restart ends a wipe, even if the broker first registers at peers that missed its end.
func TestRegistrationSupersedesAnEnd(t *testing.T) {
	play(t, fleet, withoutMajority(Wipe("d").At(80), Stop("d0").At(95).For(10), Cut("d0", "n2").At(104).For(60),
		shows("n0", "/v1/topics/d/route", `"perm":6`, "error").At(200))...)
}

// TestNewTopicDoesNotDisplaceAJournal promises that a topic which only a journal has survives a newer, incremental registration.
func TestNewTopicDoesNotDisplaceAJournal(t *testing.T) {
	playStory(t, threePeers, 30, func(s story) {
		lone, others := s.roles("follower")
		b := invent(1, 2*time.Minute)
		lines := s.registerAt(b, lone, others[0])
		heal := s.begin(Cut(lone.name, others[0].name), Cut(lone.name, others[1].name))
		s.awaitIsolated(lone)
		b.Counter, b.Topics = 2, append(b.Topics, "older")
		lines[0].send(b.Frame())
		b.Counter, b.Topics = 3, []string{"newer"}
		lines[1].send(b.Frame())
		defer s.keep([]*peer{lone}, sight{topic: "older", has: b.Addr})()
		heal()
		s.see(10, s.peers, sight{topic: "older", has: b.Addr}, sight{topic: "newer", has: b.Addr})
	})
}

// TestWaitingRegistrationKeepsItsPlace promises that a registration which has waited for the log does not undo a later one.
func TestWaitingRegistrationKeepsItsPlace(t *testing.T) {
	playStory(t, threePeers, 30, func(s story) {
		lone, others := s.roles("follower")
		old := invent(1, 2*time.Minute)
		moved := old
		moved.Addr = invent(2, 0).Addr
		before := s.registerAt(old, lone)[0]
		defer s.begin(DiskSlow(others[0].name, 0.5), DiskSlow(others[1].name, 0.5))()
		old.Counter, old.Topics = 2, []string{"newer"}
		s.spawn(func() { before.query(old.Frame()) })
		s.wait(0.1)
		defer s.begin(DiskFull(lone.name), Cut(lone.name, others[0].name), Cut(lone.name, others[1].name))()
		s.awaitIsolated(lone)
		moved.Counter = 2
		after := s.registerAt(moved, lone)
		stop := s.keep([]*peer{lone}, listed(moved)...)
		s.wait(25)
		stop()
		closeLines(after...)
		s.see(10, []*peer{lone}, unlisted(moved.Addr), unlisted(old.Addr))
	})
}

// TestOppositeChangeAfterAnUnknownOutcome promises that a change is not acknowledged while its opposite still waits for the disks.
func TestOppositeChangeAfterAnUnknownOutcome(t *testing.T) {
	playStory(t, Layout{Voters: 2, Replicas: 1, Groups: []Group{{}}}, 30, func(s story) {
		admin := s.dial(s.peer("n2")).send(rocketmq.PutKV("test", "switch", "on"))
		defer s.begin(DiskSlow("n1", 6))()
		s.check(!admin.query(rocketmq.PutKV("test", "switch", "off")).isOK(), "the first change has not waited for the disk")
		s.spawn(func() { // the leader's refusal of the second change comes too late
			s.wait(1.85)
			defer s.begin(CutOneWay("n0", "n2"))()
			s.wait(0.16)
		})
		s.check(!admin.query(rocketmq.PutKV("test", "switch", "on")).isOK(), "the second change was acknowledged before the first took effect")
	})
}

// TestPauseRevivesNoBroker pauses an isolated peer for longer than the broker was silent before the peer removed it.
func TestPauseRevivesNoBroker(t *testing.T) {
	playStory(t, threePeers, 60, func(s story) {
		lone, others := s.roles("follower")
		silent := invent(1, 10*time.Second)
		s.registerAt(silent, lone)
		defer s.begin(Cut(lone.name, others[0].name), Cut(lone.name, others[1].name))()
		s.see(30, []*peer{lone}, unlisted(silent.Addr))
		resume := s.begin(Pause(lone.name))
		s.wait(30)
		resume()
		defer s.keep([]*peer{lone}, unlisted(silent.Addr))()
		s.wait(10)
	})
}
