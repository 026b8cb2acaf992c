package findings

import (
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/remoting/protocol"
)

func TestDeadMembers(t *testing.T) {
	group := func(id int64) []Group {
		return []Group{{Name: "b", Brokers: []Broker{{ID: id}}, Dead: []DeadMember{{Address: "s:1", ID: 1}}}}
	}
	lone := []LoneMaster{{Name: "b", Others: []protocol.GroupMember{{Addr: "s:1"}}}}
	want := []string{"Broker b has lost its member at s:1"}
	testRule(t, deadMembers, []ruleTest{
		{"dead slave", Input{Groups: group(0)}, want},
		{"unreachable peer", Input{Groups: group(0), Peers: []Peer{{ID: "n1"}}}, want},
		{"reported as no-master", Input{Groups: group(2)}, nil},
		{"reported as no-in-sync-slave", Input{Groups: group(0), Lone: lone}, nil},
	})
}

func TestDLedgerMinority(t *testing.T) {
	for _, id := range []int64{-1, 2} {
		g := Group{Name: "b", Brokers: []Broker{{ID: id}}, Dead: []DeadMember{{Address: "x:1"}, {Address: "y:1"}}}
		found := groupsWithoutMaster(&Input{Groups: []Group{g}})
		if len(found) != 1 {
			t.Fatalf("ID %d: got %+v", id, found)
		}
		namesBoth := strings.Contains(found[0].Affects, "x:1") && strings.Contains(found[0].Affects, "y:1")
		if fix := found[0].Fix; !namesBoth || !strings.Contains(fix, "majority") || strings.Contains(fix, "brokerId") {
			t.Errorf("ID %d: got %+v", id, found[0])
		}
	}
}

func TestMasterlessRulesExist(t *testing.T) {
	for _, name := range masterlessRules {
		if !slices.ContainsFunc(Rules(), func(r Rule) bool { return r.Name == name }) {
			t.Errorf("there is no rule %q", name)
		}
	}
}

func TestDLedgerMajorityHasStopped(t *testing.T) {
	g := Group{Name: "b", Brokers: []Broker{{ID: -1}}, HasStopped: true}
	if found := groupsWithoutMaster(&Input{Groups: []Group{g}}); len(found) != 1 {
		t.Errorf("got %+v", found)
	}
}

func TestUnknownTopicsMayBeUnrouted(t *testing.T) {
	now := time.Now()
	s := Input{Now: now, Died: []DeadGroup{{Name: "b", Time: now.Add(-time.Minute), IsListDropped: true}}}
	if got := s.Unrouted(); got != time.Minute {
		t.Errorf("got %v", got)
	}
}
