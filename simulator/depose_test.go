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
