package simulator

import (
	"fmt"
	"strings"
	"testing"
)

// TestPeerWithAHigherTermRecovers has a follower that began an election of which nobody heard, and so rejects the
// leader's heartbeats. The leader learns of the higher term only from the replication stream, which a large entry blocks.
// The peer must be back soon after the stream works again, wherever Raft's timeout and backoff stand at that moment.
func TestPeerWithAHigherTermRecovers(t *testing.T) {
	for _, blockedSeconds := range []float64{8, 45} {
		playStory(t, threePeers, 10, func(s story) {
			leader, followers := s.roles("leader")
			ahead := followers[0]
			s.inTurn(s.counterTurn, func() { // so that the next disk write is that of the new term
				s.spawn(func() { s.postAt(leader, "/v1/leader", fmt.Sprintf(`{"to":%q}`, ahead)) })
				ahead.awaitDiskWrite()
			})
			reconnect := s.begin(Isolate(ahead.name))
			s.wait(1)
			restart := s.begin(PowerOff(ahead.name)) // its vote requests never arrive
			unblock := s.begin(Narrow(leader.name, ahead.name))
			large := strings.Repeat("x", 4000)
			s.within(10, "a large entry is committed", func() bool { return leader.put("large", "key", large).isOK() })
			reconnect()
			restart()
			s.wait(blockedSeconds)

			const term = "namesrv_raft_term"
			s.check(s.metric(ahead, term) > s.metric(leader, term), "%s has no higher term than the leader", ahead)
			unblock()
			s.awaitReady(s.peers...)
			s.end()
		})
	}
}
