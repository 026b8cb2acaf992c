package simulator

import (
	"fmt"
	"testing"
)

// TestReplicaReportsNoSilenceFromAnOutage has a slow broker that registers only with a replica. The voters have never
// measured its latency, so their probes time out.
func TestReplicaReportsNoSilenceFromAnOutage(t *testing.T) {
	layout := Layout{Voters: 2, Replicas: 1, Groups: []Group{{Knows: "n2", DelayMS: 600}, {On: "n2"}, {On: "n2"}}}
	for _, length := range []float64{30, 34, 42, 58} {
		t.Run(fmt.Sprint(length), func(t *testing.T) {
			lacksLine(t, playUntil(t, 95+length, layout, Outage().At(80).For(length)), removedLine)
		})
	}
}

// TestElectedBrokerUnregistersAtAnIsolatedPeer has a broker that stops before it learns that it has been elected.
func TestElectedBrokerUnregistersAtAnIsolatedPeer(t *testing.T) {
	playStory(t, Layout{Voters: 2, Groups: []Group{{Mode: Controlled, Slaves: 1}, {}}}, 60, func(s story) {
		master, slave := s.broker("a0"), s.broker("a1")
		if slave.run.role == 0 {
			master, slave = slave, master
		}
		s.begin(Hang(slave.name), Stop(master.name))
		s.see(5, s.peers, sight{topic: sharedTopic, has: `"0":"` + slave.run.addr})
		s.begin(Crash("n0"))
		s.awaitIsolated(s.peer("n1"))
		s.registerAt(invent(1, 0), s.peer("n1")) // from now on, the peer serves its in-memory copy
		s.dial(s.peer("n1")).send(slave.run.registration().Unregister())
		s.seeNow(s.peers[1:], unlisted(slave.run.addr))
		s.end()
	})
}

// TestElectionOverDeadConnections has a candidate whose idle Raft connections to a voter no longer work. With the WAN
// profile, each election that fails on such a connection would cost up to 10 s.
func TestElectionOverDeadConnections(t *testing.T) {
	for name, faults := range map[string][]Step{"closed": nil, "dropped by a proxy": {Forget("n2")}} {
		t.Run(name, func(t *testing.T) {
			playStory(t, Layout{Voters: 3, WAN: true, Groups: []Group{{}}}, 20, func(s story) {
				for _, next := range []string{"n1", "n0"} { // leaves n1 with idle connections
					s.begin(Transfer(next))
					s.wait(5)
				}
				s.begin(faults...)
				restart := s.begin(Crash("n2"))
				s.check(s.peer("n0").put("only n1", "can be", "elected").isOK(), "a write failed")
				s.begin(PowerOff("n0"))
				restart()
				s.within(19, "n1 is elected", s.peer("n1").isLeader) // Raft can take 15 s to notice the loss
				s.end()
			})
		})
	}
}

// TestJournalsOfAMovedBroker has two peers that replay their journals while the leader's log is stalled. One has only
// the broker's old address, and must not put it back.
func TestJournalsOfAMovedBroker(t *testing.T) {
	playStory(t, Layout{Voters: 1, Replicas: 2, Groups: []Group{{}}}, 40, func(s story) {
		old := invent(1, 0)
		moved := old
		moved.Addr = "239.8.0.1:10911"
		s.registerAt(old, s.peer("n0"))[0].Vanish()
		s.seeNow(s.peers, listed(old)...)
		healFirst, healSecond := s.begin(Cut("n1", "n0")), s.begin(Cut("n2", "n0"))
		s.awaitIsolated(s.peer("n1"))
		s.awaitIsolated(s.peer("n2"))
		old.Topics = []string{"%LMQ%new"}
		s.registerAt(old, s.peer("n2"))[0].Vanish()
		s.registerAt(moved, s.peer("n1"))
		s.wait(10)
		resume := s.begin(DiskHangs("n0"))
		healFirst()
		s.wait(4)
		healSecond()
		s.wait(4)
		resume()
		s.wait(25)
		s.seeNow(s.peers, listed(moved)...)
		s.end()
	})
}
