package findings

import (
	"strings"
	"testing"
	"time"

	"namesrv/internal/toolkit/diagnose/fleet"
)

func TestLoneMasters(t *testing.T) {
	type members = []fleet.Member
	running, dead := fleet.Member{ControllerID: 2, Addr: "s:1", IsRunning: true}, fleet.Member{ControllerID: 3, Addr: "s:1"}
	for _, tc := range []struct {
		name   string
		others members
		seen   time.Duration // how long ago a registered slave at s:1 was heard; 0 if there is none
		want   []string      // parts of the finding; none means no finding
	}{
		{"group of one", nil, 0, nil},
		{"the master's own former ID", members{{ControllerID: 3, Addr: "m:1"}}, 0, nil},
		{"cleaned member that is still routed", nil, 90 * time.Second, nil},
		{"behind", members{running}, time.Second, []string{"lost. Behind: s:1.", "repair-a-slave"}},
		{"behind with a new store", members{running, dead}, time.Second, []string{"lost. Behind: s:1."}},
		{"down", members{dead}, 0, []string{"lost. Down: s:1.", "namesrv controller clean a 3"}},
		{"down, but still routed", members{dead}, 90 * time.Second, []string{"lost. Down: s:1."}},
		{"never in controller mode", nil, time.Second, []string{"lost. Not in controller mode: s:1."}},
		{"no longer in controller mode", members{dead}, time.Second, []string{"lost. Not in controller mode: s:1."}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			group := Group{Name: "a", Brokers: []Broker{{Address: "m:1", Seen: now}}}
			if tc.seen > 0 {
				group.Brokers = append(group.Brokers, Broker{ID: 2, Address: "s:1", Seen: now.Add(-tc.seen)})
			}
			group.Members = append(members{{Addr: "m:1", ControllerID: 1, IsInSync: true, IsRunning: true}}, tc.others...)
			found := loneMasters(&Input{Now: now, Groups: []Group{group}, Roster: fleet.Roster{group.Group}})
			if len(found) != min(len(tc.want), 1) {
				t.Fatalf("found %+v", found)
			}
			for _, f := range found {
				wantParts(t, f.Finding, tc.want...)
				if strings.Count(f.Affects, "s:1") != 1 {
					t.Errorf("want one cause: %s", f.Affects)
				}
				for line := range strings.Lines(f.Fix) {
					if !strings.HasPrefix(line, "#") {
						t.Errorf("pasting the fix would run %q", line)
					}
				}
			}
		})
	}
}
