package simulator

import (
	"fmt"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// checked fails the test if a schedule has never reached a check.
func checked(t *testing.T, result Result, promise Promise) {
	t.Helper()
	if result.Checks[string(promise)] == 0 {
		t.Errorf("the promise %q was never checked", promise)
	}
}

func TestLostStoreLeavesNoRoutes(t *testing.T) {
	for _, voters := range []int{1, 3} {
		layout := Layout{Voters: voters, Groups: []Group{{Slaves: 1}, {Uses217: true, Firewalled: true}}}
		checked(t, playUntil(t, 170, layout, CreateTopic("a").At(40), CreateTopic("b").At(40),
			LoseStore("a").At(50).For(5), LoseStore("b").At(50).For(5), CreateTopic("b").At(61)), dropsLost)
	}
}

func TestOldNameLeavesTheRoutes(t *testing.T) {
	for name, tc := range map[string]struct {
		voters       int
		group        Group
		keepsAddress bool
	}{
		"same address":  {1, Group{}, true},
		"other address": {3, Group{}, false},
		"firewall":      {3, Group{Firewalled: true}, false},
	} {
		t.Run(name, func(t *testing.T) {
			layout := Layout{Voters: tc.voters, Groups: []Group{tc.group}}
			checked(t, playUntil(t, 160, layout, Rename("a", tc.keepsAddress).At(70).For(5)), dropsLost)
		})
	}
}

func TestNewReplicaDoesNotKeepAnOldName(t *testing.T) {
	layout := Layout{Voters: 3, Replicas: 1, Groups: []Group{{}, {Slaves: 1, Firewalled: true}}}
	checked(t, playUntil(t, 180, layout, Rename("b", true).At(70).For(16), Replace("n3").At(70.1)), dropsLost)
}

// TestSlowBrokerOutlastsARestart has a broker that no probe reaches, with the longest registration interval.
func TestSlowBrokerOutlastsARestart(t *testing.T) {
	playStory(t, threePeers, 40, func(s story) {
		slow := invent(1, 0)
		s.registerAt(slow, s.peers...)
		s.begin(Crash("n0"), Crash("n1"), Crash("n2"))()
		s.awaitReady(s.peers...)
		defer s.keepResponding(s.peers[:1], listed(slow)...)()
		s.wait(63)
		s.registerAt(slow, s.peers[1])
		s.wait(15)
		s.end()
	})
}

// TestPartsAreNoLostTopics restarts the peer in the middle of a split table, and between incremental registrations.
func TestPartsAreNoLostTopics(t *testing.T) {
	playStory(t, Layout{Voters: 1, Groups: []Group{{}}}, 10, func(s story) {
		version := int64(0)
		part := func(topics ...string) *rocketmq.Frame {
			b := invent(1, 0)
			version++ // for each part, as in RocketMQ 5.5.1
			b.Topics, b.Counter = topics, version
			return b.Frame()
		}
		first := func() *rocketmq.Frame { return part("first", builtInTopics[0]) }
		last := func() *rocketmq.Frame { return part(builtInTopics[1:]...) }
		s.dial(s.peers[0]).send(first(), part("deleted", "other"), last())
		s.begin(Crash("n0"))()
		s.awaitReady(s.peers...)
		l := s.dial(s.peers[0]).send(last(), part("other", "new"), part("other", "new"))
		s.wait(30)
		s.seeNow(s.peers, sight{topic: "first", has: "queueDatas"}, sight{topic: "deleted", has: "queueDatas"})
		l.send(first(), part("other", "new"), last(), first())
		s.see(2, s.peers, sight{topic: "deleted", lacks: "queueDatas"})
		s.seeNow(s.peers, sight{topic: "first", has: "queueDatas"}, sight{topic: "other", has: "queueDatas"})
		s.end()
	})
}

// deleteOthers deletes topics that no broker has.
func deleteOthers(peer string, count int) Step {
	return action("deleteOthers", func(w *world) {
		for i := range count {
			request := &rocketmq.Frame{Code: rocketmq.CodeDeleteTopic, Fields: map[string]string{"topic": fmt.Sprint("other-", i)}}
			line{w.peer(peer).client, w.peer(peer)}.send(request)
		}
	}, peer, count)
}

// TestDeletionsSpareJournaledBrokers lets a0 start while its only peer cannot commit.
func TestDeletionsSpareJournaledBrokers(t *testing.T) {
	partition := func(more ...Step) []Step {
		return append(more, Stop("a0").At(90).For(20), Cut("n2", "n0").At(100).For(30), Cut("n2", "n1").At(100).For(30))
	}
	for name, steps := range map[string][]Step{
		"one of its topics": partition(CreateTopic("a").At(80), DeleteTopic("a").At(125)),
		"many other topics": partition(deleteOthers("n0", 257).At(125)),
		"with a full disk":  {Stop("a0").At(90).For(40), DiskFull("n2").At(100).For(90), deleteOthers("n0", 257).At(110)},
	} {
		t.Run(name, func(t *testing.T) {
			playUntil(t, 190, Layout{Voters: 3, Groups: []Group{{Knows: "n2"}, {}}}, steps...)
		})
	}
}
