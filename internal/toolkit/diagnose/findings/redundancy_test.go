package findings

import (
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/internal/toolkit/diagnose/fleet"
)

func TestDeadMembers(t *testing.T) {
	master := fleet.Member{Addr: "m:1", ControllerID: 1, IsInSync: true, IsRunning: true}
	dead := fleet.Member{Addr: "s:1", ID: 2, ControllerID: 2, Departure: &fsm.Vacancy{}}
	group := func(state fleet.GroupState, members ...fleet.Member) []Group {
		return []Group{{Name: "b", State: state, Members: members}}
	}
	want := []string{"Broker b has lost its member at s:1"}
	testRule(t, deadMembers, []ruleTest{
		{"dead slave", Input{Groups: group(fleet.Serving, dead)}, want},
		{"unreachable peer", Input{Groups: group(fleet.Serving, dead), Peers: []Peer{{ID: "n1"}}}, want},
		{"reported as no-master", Input{Groups: group(fleet.Masterless, dead)}, nil},
		{"reported as no-in-sync-slave", Input{Groups: group(fleet.Serving, master, dead)}, nil},
	})
}

func TestDLedgerMinority(t *testing.T) {
	dead := []fleet.Member{{Addr: "x:1", Departure: &fsm.Vacancy{}}, {Addr: "y:1", Departure: &fsm.Vacancy{}}}
	found := groupsWithoutMaster(&Input{Groups: []Group{{Name: "b", State: fleet.Masterless, Members: dead}}})
	if len(found) != 1 || strings.Contains(found[0].Fix, "brokerId") {
		t.Fatalf("got %+v", found)
	}
	wantParts(t, found[0].Finding, "x:1", "y:1", "majority")
}

func TestMasterlessRulesExist(t *testing.T) {
	for _, name := range masterlessRules {
		if !slices.ContainsFunc(Rules(), func(r Rule) bool { return r.Name == name }) {
			t.Errorf("there is no rule %q", name)
		}
	}
}

func TestUnknownTopicsMayBeUnrouted(t *testing.T) {
	now := time.Now()
	s := Input{Now: now, Died: []DeadGroup{{Name: "b", Time: now.Add(-time.Minute), IsListDropped: true}}}
	if got := s.Unrouted(); got != time.Minute {
		t.Errorf("got %v", got)
	}
}
