package simulator

import (
	"fmt"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// pauseDuringElection silences both brokers of a group, so that the slave is elected but neither learns of it.
func (s story) pauseDuringElection() (replaced, successor rocketmq.GroupMember) {
	replaced, successor = s.electFirstOfTwo()
	s.dial(s.peers[0]).send(inRole(replaced, 0, 1).Frame())
	s.dial(s.peers[0]).send(inRole(successor, 2, 1).Frame())
	for _, p := range s.peers { // replaces the long timeouts of the setup
		s.dial(p).send(replaced.Heartbeat(0, 0, 3*time.Second))
	}
	s.wait(2.8) // the slave falls silent just before its election
	for _, p := range s.peers {
		s.dial(p).send(successor.Heartbeat(0, 0, 7*time.Second))
	}
	s.see(10, s.peers, routedAs(0, successor))
	return replaced, successor
}

func routedAs(id int, r rocketmq.GroupMember) sight {
	return sight{topic: r.Group, has: fmt.Sprintf(`"%d":"%s"`, id, r.Addr)}
}

// TestMasterAndSuccessorResumeTogether has a replaced master that registers while neither broker sends heartbeats. It
// counts as having left controller mode only if that lasts. Some releases register without their epoch.
func TestMasterAndSuccessorResumeTogether(t *testing.T) {
	for _, epoch := range []int{1, 0} {
		playStory(t, threePeers, 10, func(s story) {
			replaced, successor := s.pauseDuringElection()
			s.wait(30)

			s.dial(s.peers[0]).send(inRole(successor, 2, epoch).Frame())
			conn := s.dial(s.peers[0]).send(inRole(replaced, 0, epoch).Frame())
			s.seeNow(s.peers, unlisted(replaced.Addr))
			s.wait(10)
			conn.send(inRole(replaced, 0, epoch).Frame())
			s.seeNow(s.peers, routedAs(0, replaced))
			s.end()
		})
	}
}

// TestReplacedMasterResumesAfterASlave checks that any routed member keeps a replaced master out, even if the elected
// master has been removed. The slave would otherwise be told to replicate from the wrong broker.
func TestReplacedMasterResumesAfterASlave(t *testing.T) {
	for name, id := range map[string]int{"successor": 2, "third member": 3} {
		t.Run(name, func(t *testing.T) {
			playStory(t, threePeers, 10, func(s story) {
				replaced, slave := s.pauseDuringElection()
				s.see(130, s.peers, unlisted(replaced.Addr), unlisted(slave.Addr))
				if id != slave.ID {
					slave.ID, slave.Addr = id, "239.9.0.3:10911"
					s.dial(s.peers[0]).send(slave.Claim())
				}

				s.dial(s.peers[0]).send(inRole(slave, id, 1).Frame())
				s.dial(s.peers[0]).send(inRole(replaced, 0, 1).Frame())
				s.seeNow(s.peers, unlisted(replaced.Addr))
				s.end()
			})
		})
	}
}

// TestReplacedMasterResumesFirst covers the exception to guarantee 5: a replaced master that finds its group empty
// serves the topics, but only until it or its successor registers in the new role.
func TestReplacedMasterResumesFirst(t *testing.T) {
	for name, successorLearns := range map[string]bool{"successor takes over": true, "master steps down": false} {
		t.Run(name, func(t *testing.T) {
			playStory(t, threePeers, 10, func(s story) {
				replaced, successor := s.pauseDuringElection()
				s.see(130, s.peers, unlisted(replaced.Addr), unlisted(successor.Addr))

				fromReplaced := s.dial(s.peers[0]).send(inRole(replaced, 0, 1).Frame())
				fromSuccessor := s.dial(s.peers[0]).send(inRole(successor, 2, 1).Frame())
				s.seeNow(s.peers, routedAs(0, replaced))
				if successorLearns {
					fromSuccessor.send(inRole(successor, 0, 2).Frame())
					fromReplaced.send(inRole(replaced, 0, 1).Frame())
					s.seeNow(s.peers, routedAs(0, successor), unlisted(replaced.Addr))
				} else {
					fromReplaced.send(inRole(replaced, 1, 2).Frame())
					s.seeNow(s.peers, routedAs(1, replaced), sight{lacks: routedAs(0, replaced).has})
				}
				s.end()
			})
		})
	}
}
