package simulator

import "testing"

// TestLevelRisesDuringFaults upgrades three old peers, with one rollback. The last old peer holds the level back while
// it is down. After its upgrade, the level rises although another peer is isolated and has a journal to replay.
func TestLevelRisesDuringFaults(t *testing.T) {
	groups := []Group{{Knows: "n1"}, {Mode: Controlled, Slaves: 1}}
	layout := Layout{Voters: 3, Groups: groups, OldPeers: []string{"n0", "n1", "n2"}}
	result := playUntil(t, 125, layout,
		Upgrade("n0").At(36).For(1), RollBack("n0").At(40).For(1),
		Crash("n2").At(44).For(15), Upgrade("n0").At(45).For(1), Upgrade("n1").At(50).For(1), Transfer("n0").At(61),
		Isolate("n1").At(64).For(20), CreateTopic("a").At(70), Upgrade("n2").At(72).For(1), Crash("b0").At(73).For(10),
	)
	if result.Reached[levelRoseInFault] == 0 {
		t.Error("the level did not rise during a fault")
	}
	for _, promise := range []Promise{holdsLevel, raisesLevel} {
		if result.Checks[string(promise)] == 0 {
			t.Errorf("%q was never checked", promise)
		}
	}
}
