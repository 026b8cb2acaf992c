package simulator

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

var (
	onePeer      = Layout{Voters: 1, Groups: []Group{{}}}
	queriesFirst = Group{Settings: []Settings{{QueriesFirst: true}}}
)

func writableTopic(name string) sight { return sight{topic: name, has: `"perm":6`} }
func readOnlyTopic(name string) sight { return sight{topic: name, has: `"perm":4`} }
func unroutedTopic(name string) sight { return sight{topic: name, lacks: "queueDatas"} }

// partOf returns a registration of the given member of an invented group.
func partOf(member int, version int64, topics ...string) rocketmq.Registration {
	b := invent(1, 0)
	b.Addr, b.ID, b.Counter, b.Topics = invent(1+member, 0).Addr, member, version, topics
	return b
}

// tableOf is like partOf, but adds the built-in topics.
func tableOf(member int, version int64, topics ...string) *rocketmq.Frame {
	return partOf(member, version, slices.Concat(topics, builtInTopics)...).Frame()
}

// restartAndDial restarts a peer, which then checks all groups for lost topics.
func (s story) restartAndDial(p *peer) line {
	s.begin(Crash(p.name))()
	s.awaitReady(s.peers...)
	return s.dial(p)
}

// TestTopicCreatedDuringARestart has a second topic whose incremental registration brings the data version up to date.
func TestTopicCreatedDuringARestart(t *testing.T) {
	playStory(t, Layout{Voters: 1, Groups: []Group{queriesFirst}}, 45, func(s story) {
		master := s.broker("a0").run
		restart := s.begin(Crash("n0"))
		master.createTopic()
		restart()
		s.awaitReady(s.peers...)
		master.scan(s.peers[0])
		master.createTopic()
		s.seeNow(s.peers, unroutedTopic("a-1"), writableTopic("a-2"))
		s.see(31, s.peers, writableTopic("a-1"))
		s.end()
	})
}

func TestKilledBrokerThatAsksFirstLeavesAtOnce(t *testing.T) {
	playStory(t, Layout{Voters: 1, Groups: []Group{queriesFirst}}, 45, func(s story) {
		s.restartAndDial(s.peers[0])
		s.wait(65)
		s.seeNow(s.peers, s.layoutListed()...)
		s.begin(Crash("a0"))
		s.see(2, s.peers, unlisted(s.broker("a0").run.addr))
		s.end()
	})
}

func TestLMQTopicOutlastsARestart(t *testing.T) {
	playStory(t, onePeer, 5, func(s story) {
		s.dial(s.peers[0]).send(tableOf(0, 1, "lost"), partOf(0, 1, "%LMQ%dev1").Frame())
		s.restartAndDial(s.peers[0]).send(tableOf(0, 2), tableOf(0, 2))
		s.see(2, s.peers, unroutedTopic("lost"))
		s.seeNow(s.peers, writableTopic("%LMQ%dev1"))
		s.end()
	})
}

// TestLatePartKeepsItsTopics has a first part that looks like a whole table. The broker then waits for a frozen peer.
func TestLatePartKeepsItsTopics(t *testing.T) {
	playStory(t, onePeer, 5, func(s story) {
		s.dial(s.peers[0]).send(tableOf(0, 1, "early"), partOf(0, 2, "late").Frame())
		l := s.restartAndDial(s.peers[0])
		for _, version := range []int64{3, 5} {
			l.send(tableOf(0, version, "early"))
			s.wait(registerLimit.Seconds())
			s.seeNow(s.peers, writableTopic("late"))
			l.send(partOf(0, version+1, "late").Frame())
		}
		s.end()
	})
}

func TestChangingTableDeletesTopics(t *testing.T) {
	playStory(t, Layout{Voters: 1, DeletesTopics: true, Groups: []Group{{}}}, 5, func(s story) {
		l := s.dial(s.peers[0]).send(tableOf(0, 1, "deleted"))
		var topics []string
		for round := range int64(3) {
			s.wait(2)
			topics = append(topics, fmt.Sprint("new-", round))
			l.send(tableOf(0, 2+round, topics...))
		}
		s.see(2, s.peers, unroutedTopic("deleted"), writableTopic("new-0"), writableTopic("new-2"))
		s.end()
	})
}

func TestTopicRecreatedAtAnotherPeerStaysWritable(t *testing.T) {
	playStory(t, threePeers, 5, func(s story) {
		other := s.dial(s.peers[0]).send(tableOf(0, 1, "lost"), tableOf(1, 1, "lost"))
		s.wait(2)
		s.restartAndDial(s.peers[2]).send(tableOf(0, 2), tableOf(0, 2))
		s.see(2, s.peers, readOnlyTopic("lost"))
		other.send(rocketmq.RegisterTopic("lost", invent(1, 0).Broker, 8))
		s.wait(5)
		s.seeNow(s.peers, writableTopic("lost"))
		s.end()
	})
}

func TestLostTopicIsReadableOnlyWhileASlaveHasIt(t *testing.T) {
	playStory(t, onePeer, 5, func(s story) {
		const retry = "%RETRY%group_topic"
		s.dial(s.peers[0]).send(tableOf(0, 1, retry, "x", "y"), tableOf(1, 1, retry, "x", "y"))
		s.restartAndDial(s.peers[0]).send(tableOf(0, 2), tableOf(0, 2))
		slave := s.dial(s.peers[0]).send(tableOf(1, 2, "x", "y"), tableOf(1, 2, "x", "y"))
		s.see(3, s.peers, unroutedTopic(retry), readOnlyTopic("x"), readOnlyTopic("y"))
		slave.send(tableOf(1, 3, "y"), tableOf(1, 3, "y"))
		s.see(3, s.peers, unroutedTopic("x"), readOnlyTopic("y"))
		slave.send(partOf(1, 3).Unregister())
		s.see(3, s.peers, unroutedTopic("y"))
		s.end()
	})
}

// TestPromotedSlaveKeepsCopiedTopics has a slave that copies a topic after its last round, and then becomes the master.
func TestPromotedSlaveKeepsCopiedTopics(t *testing.T) {
	for _, rounds := range []int{1, 2} { // its cycle is running, or complete
		playStory(t, Layout{Voters: 1, DeletesTopics: true, Groups: []Group{{}}}, 5, func(s story) {
			s.dial(s.peers[0]).send(tableOf(0, 2, "copied"))
			slave := s.dial(s.peers[0])
			for range rounds {
				slave.send(tableOf(1, 1))
			}
			firstPart := partOf(1, 3, builtInTopics...)
			firstPart.ID, firstPart.Epoch = 0, 2
			slave.send(firstPart.Frame())
			s.wait(3)
			s.seeNow(s.peers, writableTopic("copied"))
			s.end()
		})
	}
}

func TestReturningMasterReopensLMQ(t *testing.T) {
	for _, uses217 := range []bool{false, true} {
		playUntil(t, 160, Layout{Voters: 1, Groups: []Group{{Mode: Acting, Slaves: 1, Uses217: uses217}}},
			CreateLMQ("a").At(20), Stop("a0").At(30).For(10), CreateLMQ("a").At(90))
	}
}

// TestNewTopicIsLoggedOnce has a broker that sends a new topic to all peers at the same moment. The disks are so slow
// that all peers propose it, and one follower has not stored the first copy when the leader refuses its own.
func TestNewTopicIsLoggedOnce(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		leader, followers := s.roles("leader")
		b := invent(1, 2*time.Minute)
		lines := s.registerAt(b, s.peers...)
		s.wait(2)
		count := func() (entries, logged float64) {
			for _, p := range s.peers {
				logged += s.metric(p, `namesrv_registrations_total{result="logged"}`)
			}
			return s.metric(leader, "namesrv_raft_last_log_index"), logged
		}
		s.inTurn(s.counterTurn, func() { // keeps the KV writer out of the log
			entriesBefore, loggedBefore := count()
			s.begin(DiskSlow(followers[0].name, 0.05), DiskSlow(followers[1].name, 0.2))
			b.Topics, b.Counter = append(b.Topics, "new"), b.Counter+1
			responded := 0
			for _, l := range lines {
				s.spawn(func() { l.send(b.Frame()); responded++ })
			}
			s.within(1, "all peers respond", func() bool { return responded == len(lines) })
			entries, logged := count()
			s.check(entries == entriesBefore+1 && logged == loggedBefore+1,
				"a new topic took %v log entries, and was counted as logged %v times",
				entries-entriesBefore, logged-loggedBefore)
		})
		s.seeNow(s.peers, sight{topic: "new", has: b.Addr})
		s.end()
	})
}

// TestLaterPartUndoesRequest217 changes a topic's queues and changes them back, but the peer misses the second request.
func TestLaterPartUndoesRequest217(t *testing.T) {
	playStory(t, onePeer, 5, func(s story) {
		master := s.dial(s.peers[0]).send(tableOf(0, 1, "a", "b"), rocketmq.RegisterTopic("a", invent(1, 0).Broker, 12))
		s.seeNow(s.peers, sight{topic: "a", has: `"writeQueueNums":12`})
		master.send(tableOf(0, 3), partOf(0, 3, "a", "b").Frame())
		s.seeNow(s.peers, sight{topic: "a", has: `"writeQueueNums":8`})
		s.end()
	})
}
