package simulator

import "testing"

// TestLeaderStaysWhenSharedStorageRecovers ends the fault so that the followers notice it before the leader.
func TestLeaderStaysWhenSharedStorageRecovers(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		s.begin(ExpectSingleFaults())
		s.inTurn(s.counterTurn, func() { // other writes would show the recovery to all peers
			for range 3 {
				end := s.begin(DiskSlow("n0", 1), DiskSlow("n1", 1), DiskSlow("n2", 1))
				s.peers[0].startWrite()
				s.wait(13)
				s.peers[0].awaitDiskWrite()
				s.wait(1.02) // the leader has just measured its disk
				end()
				s.wait(5)
			}
		})
		s.end()
	})
}
