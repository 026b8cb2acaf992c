package simulator

import "testing"

// TestDeposedLeaderServesNoStaleRead fails if a leader confirms reads without a majority.
func TestDeposedLeaderServesNoStaleRead(t *testing.T) {
	ways := map[string]func(string) Step{"stalled": DeposeStalled, "paused": DeposePaused, "transfer": DeposeInTransfer}
	for name, way := range ways {
		t.Run(name, func(t *testing.T) {
			layout := Layout{Voters: 3, Groups: []Group{{}}}
			result := playUntil(t, 85, layout, way("a").At(40), way("a").At(55), way("a").At(70))
			if result.Reached[deposedLeaderRead] == 0 {
				t.Error("no leader was deposed")
			}
		})
	}
}

// TestDeposedLeaderFindsTheOutcome stalls the leader just long enough to be replaced, while it commits a write of its
// own client.
func TestDeposedLeaderFindsTheOutcome(t *testing.T) {
	playStory(t, threePeers, 10, func(s story) {
		leader, _ := s.roles("leader")
		var outcome *reply
		s.spawn(func() { outcome = new(leader.put("stalled", "key", "value")) })
		leader.awaitDiskWrite()
		resume := s.begin(Pause(leader.name))
		s.wait(0.8)
		resume()
		s.within(3, "the write returns", func() bool { return outcome != nil })
		s.check(!leader.isLeader(), "the leader was not deposed")
		s.check(outcome != nil && outcome.isOK(), "the write has failed: %v", outcome)
		s.end()
	})
}
