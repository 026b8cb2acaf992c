package findings

import (
	"strings"
	"testing"

	"namesrv/internal/toolkit/diagnose/fleet"
)

// stuckRoster has a group that has died, and of which only the out-of-sync broker at s:1 runs again.
func stuckRoster() fleet.Roster {
	return fleet.Roster{{Name: "broker-a", State: fleet.Died, Members: []fleet.Member{
		{Addr: "m:1", ControllerID: 1, IsInSync: true}, {Addr: "s:1", ControllerID: 2, IsRunning: true}}}}
}

var inSyncDown = ElectionWait{Group: "broker-a", IsInSyncDown: true, Remedy: "start it, if its store still exists: m:1 (ID 1)",
	Command: "namesrv controller clean broker-a 1"}

func TestRunningBrokerIsNotGone(t *testing.T) {
	inSyncRuns := stuckRoster()
	inSyncRuns[0].Members[1].IsInSync = true
	shorterLog := inSyncDown
	shorterLog.IsInSyncDown = false
	for name, s := range map[string]*Input{
		"in-sync-down": {Roster: stuckRoster(), Waits: []ElectionWait{inSyncDown}},
		"shorter-log":  {Roster: inSyncRuns, Waits: []ElectionWait{shorterLog}},
	} {
		s.Died = []DeadGroup{{Name: "broker-a", Address: "s:1"}}
		f := deadBrokers(s)[0]
		if text := f.Title + f.Fix; strings.Contains(text, "s:1") || strings.Contains(text, "gone") || strings.Contains(text, "forget") {
			t.Errorf("%s: found %+v", name, f)
		}
		wantParts(t, f.Finding, map[string]string{"in-sync-down": "m:1 (ID 1)", "shorter-log": "controller show broker-a"}[name])
	}
}

func TestStuckGroups(t *testing.T) {
	s := &Input{Roster: stuckRoster(), Waits: []ElectionWait{inSyncDown}}
	found := append(stuckGroups(s), electionWaits(s)...)
	if len(found) != 1 || !strings.HasSuffix(found[0].Fix, "(messages can be lost): namesrv controller clean broker-a 1") {
		t.Fatalf("found %+v", found)
	}
	wantParts(t, found[0].Finding, "s:1 is running", "still exists: m:1 (ID 1)")
	for line := range strings.Lines(found[0].Fix) {
		if !strings.HasPrefix(line, "#") {
			t.Errorf("pasting the fix would run %q", line)
		}
	}
}
