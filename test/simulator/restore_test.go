package simulator

import (
	"slices"
	"testing"
)

// TestRestoreDoesNotReviveADeletedTopic restores a backup with a topic that its broker has deleted since. No peer restarts.
func TestRestoreDoesNotReviveADeletedTopic(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		master := s.dial(s.peers[0]).send(tableOf(0, 1, "deleted", "kept"), tableOf(0, 1, "deleted", "kept"))
		s.wait(2) // the peer finishes its first comparison
		s.begin(Backup())
		master.send(tableOf(0, 2, "kept", "newer"), tableOf(0, 2, "kept", "newer"))
		s.begin(Restore())
		s.see(20, s.peers, unroutedTopic("newer"))
		s.wait(3)
		s.seeNow(s.peers, writableTopic("deleted"))

		master.send(tableOf(0, 2, "kept", "newer"), tableOf(0, 2, "kept", "newer"))
		s.see(3, s.peers, unroutedTopic("deleted"), writableTopic("kept"), writableTopic("newer"))
		s.check(slices.Contains(s.lostTopicsOf(invent(1, 0).Broker), "deleted"), "topic restore cannot create the topic")
		s.end()
	})
}
