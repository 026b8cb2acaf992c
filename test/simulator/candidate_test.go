package simulator

import (
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// TestCandidateKeepsTopicsOfMaster has a DLedger broker without a role, whose ID -1 is smaller than the master's.
func TestCandidateKeepsTopicsOfMaster(t *testing.T) {
	playStory(t, Layout{Voters: 1, Groups: []Group{{}}}, 10, func(s story) {
		toMaster, toCandidate := s.dial(s.peers[0]), s.dial(s.peers[0])
		toMaster.send(rocketmq.UpdateConfig("deleteTopicWithBrokerRegistration=true"))
		master, candidate := invent(1, 0), invent(2, 0)
		master.Topics = []string{"new", "old", builtInTopics[0]}
		candidate.Broker, candidate.ID, candidate.Topics = master.Broker, -1, master.Topics[1:]
		registerTwice := func(l line, b rocketmq.Registration) {
			for range 2 {
				frame := b.Frame()
				frame.Fields["enableActingMaster"] = "true"
				l.send(frame)
				s.wait(2)
			}
		}
		registerTwice(toMaster, master)
		registerTwice(toCandidate, candidate)
		s.seeNow(s.peers, writableTopic("new"))

		toMaster.send(master.Unregister()) // the candidate now acts as the master
		s.wait(2)
		s.seeNow(s.peers, unroutedTopic("new"), sight{topic: "old", has: "queueDatas"})
		s.end()
	})
}
