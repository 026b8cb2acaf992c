package simulator

import (
	"fmt"
	"maps"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// TestBusySplittingBrokerDeletesTopics has a broker whose table changes in every round, and which later sends one part over a
// second connection.
func TestBusySplittingBrokerDeletesTopics(t *testing.T) {
	playStory(t, Layout{Voters: 1, Groups: []Group{{}}}, 10, func(s story) {
		main := s.dial(s.peers[0])
		aside := main
		main.send(rocketmq.UpdateConfig("deleteTopicWithBrokerRegistration=true"))
		b := invent(1, 0)
		send := func(l line, topics ...string) {
			b.Topics = topics
			b.Counter++
			l.send(b.Frame())
		}
		last := []string{"kept", "deleted"}
		for round := range 12 {
			if round == 4 {
				last, aside = last[:1], s.dial(s.peers[0])
			}
			send(main, "first", builtInTopics[0])
			send(main, "second", "third")
			send(aside, "aside", "aside-too")
			send(main, last...)
			send(main, fmt.Sprint("new-", round))
			s.wait(2)
			s.seeNow(s.peers, sight{topic: "aside", has: "queueDatas"}, sight{topic: "kept", has: "queueDatas"})
		}
		s.seeNow(s.peers, sight{topic: "deleted", lacks: "queueDatas"})
		s.end()
	})
}

// TestUnchangedTableDeletesForeignTopics routes a topic that the master does not have, through a peer that the master
// does not register with. The master's table never changes.
func TestUnchangedTableDeletesForeignTopics(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: []Group{{}}}, 10, func(s story) {
		master, tool := s.dial(s.peers[0]), s.dial(s.peers[1])
		tool.send(rocketmq.UpdateConfig("deleteTopicWithBrokerRegistration=true"))
		b := invent(1, 0)
		b.Topics = []string{"kept", builtInTopics[0]}
		registerTwice := func() {
			for range 2 {
				master.send(b.Frame())
				s.wait(2)
			}
		}
		registerTwice()
		tool.send(rocketmq.RegisterTopic("foreign", b.Broker, 4))
		s.seeNow(s.peers, writableTopic("foreign"))
		registerTwice()
		s.seeNow(s.peers, unroutedTopic("foreign"), writableTopic("kept"))
		s.end()
	})
}

// TestReturningMasterReopensAllParts has a master whose parts share one data version, after its slave has acted for it.
func TestReturningMasterReopensAllParts(t *testing.T) {
	small := []Settings{{PartSize: 2}, {PartSize: 2}}
	group := Group{Mode: Acting, Slaves: 1, Splits: true, Release: keepsDataVersion, Settings: small}
	playUntil(t, 160, Layout{Voters: 1, Groups: []Group{group}}, CreateTopic("a").At(40), Stop("a0").At(80).For(10))
}

// TestQueriesBetweenTheParts queries a topic of a returning master before the part that lists it has arrived.
func TestQueriesBetweenTheParts(t *testing.T) {
	small := []Settings{{PartSize: 2}, {PartSize: 2}}
	group := Group{Mode: Acting, Slaves: 1, Splits: true, Settings: small}
	playStory(t, Layout{Voters: 1, Groups: []Group{group}}, 40, func(s story) {
		s.begin(CreateTopic("a"))
		s.wait(35)
		restart := s.begin(Stop("a0"))
		s.wait(5)
		restart()
		s.begin(DiskSlow("n0", 0.1))
		for range 100 {
			s.peers[0].queryRoute("a-1")
			s.wait(0.05)
		}
		s.seeNow(s.peers, sight{topic: "a-1", has: `"perm":6`})
		s.end()
	})
}

// TestMasterHangsBetweenTheParts removes a master in the middle of its table. It resumes with the remaining parts, so
// the topics of the earlier ones are read-only until its next round (seed 729212890).
func TestMasterHangsBetweenTheParts(t *testing.T) {
	small := []Settings{{PartSize: 2}, {PartSize: 2}}
	group := Group{Mode: Acting, Slaves: 1, Splits: true, Settings: small}
	playStory(t, Layout{Voters: 3, Sites: 3, RoundTripMS: 240, Groups: []Group{group}}, 55, func(s story) {
		master := s.group("a").brokers[0].run
		before := maps.Clone(master.listings)
		for maps.Equal(before, master.listings) { // until one peer has accepted the first part
			s.wait(0.01)
		}
		resume := s.begin(Hang("a0"))
		s.wait(50)
		resume()
		for range 20 {
			s.peers[0].queryRoute(sharedTopic)
			s.wait(0.1)
		}
		s.wait(35)
		s.seeNow(s.peers, sight{topic: sharedTopic, has: `"perm":6`})
		s.end()
	})
}
