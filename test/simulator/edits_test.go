package simulator

import "testing"

// TestOnePeersEditedFileDoesNotChangeTheCluster restarts one of three peers with another cluster-wide setting.
func TestOnePeersEditedFileDoesNotChangeTheCluster(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		p := s.peers[0]
		restart := s.stopPeer(p)
		s.DeletesTopics = true
		restart()
		s.awaitReady(p)
		s.DeletesTopics = false
		s.check(s.countLines("ignoring a setting in the -c file") == 1, "the peer has not reported the edit")
		s.check(s.countLines("applied the edited settings") == 0, "the peer has applied the edit")
		s.end()
	})
}
