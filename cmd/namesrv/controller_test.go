package main

import (
	"regexp"
	"strings"
	"testing"

	"namesrv/admin/api"
)

func TestDeadMasterIsNoMaster(t *testing.T) {
	g := api.ReplicaGroup{Name: "b", Master: 1, Replicas: []api.Replica{{ID: 1, Address: "h:1", InSync: true}}}
	var out strings.Builder
	groupMemberTable(&out, g)
	groupTable(&out, []api.ReplicaGroup{g})
	if !regexp.MustCompile(`(?s)h:1 +no +yes +no\n.*The master, broker 1, is dead.*h:1 \(dead\)`).MatchString(out.String()) {
		t.Errorf("printed:\n%s", &out)
	}
}

var waitingGroup = api.ReplicaGroup{Name: "b", Master: 1,
	Replicas: []api.Replica{{ID: 1, Address: "h:1", InSync: true, Alive: true}, {ID: 2, Address: "h:2", InSync: true}},
	Wait: &api.ElectionWait{Cause: api.WaitShorterLog, Awaited: []string{"h:2"}, Reason: "waiting for h:2, because",
		Command: "namesrv controller elect b 1"}}

func TestWaitIsShown(t *testing.T) {
	var out strings.Builder
	groupMemberTable(&out, waitingGroup)
	groupTable(&out, []api.ReplicaGroup{waitingGroup})
	want := regexp.MustCompile(`(?s)h:1 +no +yes +yes\n.*waiting for h:2.*run: namesrv controller elect b 1\n.*h:1 \(waiting\)`)
	if !want.MatchString(out.String()) {
		t.Errorf("printed:\n%s", &out)
	}
}

func TestCleanAsksOnlyBeforeALoss(t *testing.T) {
	stuck := api.ReplicaGroup{Replicas: []api.Replica{{ID: 1, InSync: true}, {ID: 2, InSync: true}, {ID: 3}}}
	for _, tc := range []struct {
		group api.ReplicaGroup
		ids   string
		want  bool
	}{
		{stuck, "1 2", true}, {stuck, "01 +2", true}, {stuck, "1", false}, {stuck, "3", false}, {stuck, "1 2 3", false},
		{waitingGroup, "2", true}, {waitingGroup, "1", false},
	} {
		if got := cleanLosesMessages(tc.group, strings.Fields(tc.ids)); got != tc.want {
			t.Errorf("deleting %s of %+v: got %t", tc.ids, tc.group, got)
		}
	}
}
