package simulator

import (
	"slices"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// lostTopicsOf returns what "namesrv topic restore" would create, or skip until it is given their type.
func (s story) lostTopicsOf(broker string) (names []string) {
	var plan struct {
		Topics      []struct{ Name string }
		UnknownType []string `json:"unknown_type_topics"`
	}
	s.check(s.peers[0].get("/v1/brokers/"+broker+"/restore-topics", &plan), "no restore plan for %s", broker)
	for _, topic := range plan.Topics {
		names = append(names, topic.Name)
	}
	return append(names, plan.UnknownType...)
}

// TestNewMasterLacksATopic promotes a running slave, which has copied the newest topic or not.
func TestNewMasterLacksATopic(t *testing.T) {
	table := slices.Concat(builtInTopics, []string{"a", "b", "c"})
	for name, tt := range map[string]struct {
		partSize         int
		uses217, isReady bool
	}{
		"whole table":             {partSize: 10},
		"request 217":             {partSize: 10, uses217: true},
		"split table":             {partSize: 2},
		"whole table, all copied": {partSize: 10, isReady: true},
		"split table, all copied": {partSize: 2, isReady: true},
	} {
		t.Run(name, func(t *testing.T) {
			playStory(t, Layout{Voters: 1, Groups: []Group{{}}}, 5, func(s story) {
				master := invent(1, 0)
				slave := master
				slave.Addr, slave.ID = "239.8.0.1:10911", 1
				toMaster, toSlave := s.dial(s.peers[0]), s.dial(s.peers[0])
				register := func(l line, b rocketmq.Registration, topics []string, afterPart func()) {
					for b.Topics = range slices.Chunk(topics, tt.partSize) {
						l.send(b.Frame())
						afterPart()
					}
				}
				register(toMaster, master, table, func() {})
				register(toSlave, slave, table, func() {})
				register(toMaster, master, table, func() {})
				s.wait(2) // the peer finishes the inventory that follows its start
				master.Counter, master.Topics = 2, []string{"new"}
				creation := master.Frame()
				if tt.uses217 {
					creation = rocketmq.RegisterTopic("new", master.Broker, 8)
				}
				toMaster.send(creation, rocketmq.RegisterTopic("%LMQ%unlisted", master.Broker, 1), master.Unregister())

				copied, want := table, []string{"new"}
				if tt.isReady {
					copied, want = append(slices.Clone(table), "new"), nil
				}
				slave.ID, slave.Counter, slave.Topics = 0, 2, []string{"a", "b"}
				if tt.isReady { // an incremental registration can come first
					toSlave.send(slave.Frame())
					s.wait(3)
					s.check(len(s.lostTopicsOf(master.Broker)) == 0, "an incremental registration counts as a table")
				}
				rounds := 1
				if tt.partSize < len(table) {
					rounds = 2
				}
				for range rounds {
					register(toSlave, slave, copied, func() {
						s.wait(3) // as when the broker waits for a dead peer
						lost := s.lostTopicsOf(master.Broker)
						s.check(len(lost) == 0 || slices.Equal(lost, want), "the topics %v count as lost", lost)
					})
				}
				s.check(slices.Equal(s.lostTopicsOf(master.Broker), want), "the lost topics are not %v", want)
				s.seeNow(s.peers, sight{topic: "new", has: `"perm":6`})

				if !tt.isReady { // a producer auto-creates the topic
					slave.Counter, slave.Topics, slave.Queues = 3, []string{"new"}, 4
					creation = slave.Frame()
					if tt.uses217 {
						creation = rocketmq.RegisterTopic("new", master.Broker, 4)
					}
					toSlave.send(creation)
					s.wait(60)
					s.shows(s.peers[0], "/v1/findings?topic=new", "1 topic with fewer queues")
					s.check(slices.Equal(s.lostTopicsOf(master.Broker), want), "the queues cannot be restored")
				}

				slave.Counter, slave.Topics, slave.Queues = 4, []string{"new"}, 8
				toSlave.send(slave.Frame())
				s.wait(2)
				s.check(len(s.lostTopicsOf(master.Broker)) == 0, "the restored topic still counts as lost")
				s.end()
			})
		})
	}
}
