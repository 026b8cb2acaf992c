package simulator

import (
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// removeUnconfirmed removes n2 and n1, so that only n0 can tell n2 about its removal.
func (s story) removeUnconfirmed() *peer {
	s.unsettleMembers()
	away, restart := s.peers[2], s.begin(Crash("n2"))
	s.removePeer(away)
	s.removePeer(s.peers[1])
	s.awaitOutOfService(s.peers[1], "waits to rejoin")
	restart()
	s.awaitOutOfService(away, "n0 reports that this peer was removed")
	return away
}

func TestJoinConfirmsARemoval(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		away := s.removeUnconfirmed()
		text, ok := away.requestJoin(s.peers[0], false, false)
		s.check(ok, "the first request failed: %s", text)
		s.awaitReady(away)
		s.end()
	})
}

func TestJoinWithoutQuorumMovesNoData(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		away := s.removeUnconfirmed()
		s.begin(Cut("n1", "n2"))
		s.peers[1].joinOnce(false)
		s.begin(Pause("n1"))
		_, ok := away.requestJoin(s.peers[0], false, false)
		s.wait(10)
		s.check(!ok && !identityIn(away.dir).Removed, "a leader without a quorum has confirmed the removal")
		s.end()
	})
}

// removeStalled removes n2 after it was admitted, but before it has received any log entry.
func (s story) removeStalled() *peer {
	s.unsettleMembers()
	p := s.peers[2]
	s.removePeer(p)
	s.awaitOutOfService(p, "waits to rejoin")
	repair := s.begin(StallJoin(p.name))
	s.wait(2)
	s.removePeer(p)
	s.begin(Crash(p.name))()
	s.wait(15)
	repair()
	s.wait(2)
	return p
}

func TestRejoinAfterAStalledJoin(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		s.removeStalled().joinOnce(false)
		s.end()
	})
}

func TestStalledJoinServesNoClients(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		p := s.removeStalled()
		s.check(p.client.call(p, rocketmq.RouteOf(sharedTopic)).over == nil, "%s accepts clients", p)
		s.end()
	})
}

// TestReplaceRevertedPeer gives a voter the disk that it had while it waited to join, with the same member ID.
func TestReplaceRevertedPeer(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		s.unsettleMembers()
		p := s.peers[2]
		s.removePeer(p)
		s.awaitOutOfService(p, "waits to rejoin")
		s.begin(Copy(p.name))
		p.joinOnce(false)
		restart := s.begin(Crash(p.name))
		p.dir = p.copied.dir
		restart()
		p.joinOnce(true)
		s.end()
	})
}
