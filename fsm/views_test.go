package fsm

import (
	"bytes"
	"strings"
	"testing"

	"namesrv/fsm/views"
)

var oneEntry = []views.Entry{{View: "outside", Key: "A:1", Value: "B:2"}}

func declaring() Proposal {
	return RegisterBroker(&Registration{Cluster: "c", Broker: "b", Addr: "C:1", Declared: "outside=D:2"})
}

func stateAfter(commands ...Proposal) *State {
	f := New()
	for i, command := range commands {
		f.Apply(uint64(i+1), 0, mustDecode(command))
	}
	return f.State()
}

func TestViewsInSnapshotsAndBackups(t *testing.T) {
	var backup bytes.Buffer
	if err := stateAfter(ChangeViews(oneEntry, false), declaring()).WriteSnapshot(&backup, SnapshotOrigin{}); err != nil {
		t.Fatal(err)
	}
	saved, _, err := readSnapshot(&backup, snapshotLimits{record: 1 << 20, tables: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	s := stateAfter(must(NewRestore(saved)).Proposal(""))
	if s.Views().Value("outside", "A:1") != "B:2" || s.AddressIn("outside", s.Registered("c", "b", "C:1")) != "D:2" {
		t.Errorf("the restore has lost an address: %v", s.Views().Entries())
	}
	if s = stateAfter(ChangeViews(oneEntry, false), must(NewRestore(New().State())).Proposal("")); !s.Views().Has("outside") {
		t.Error("a backup without views has removed them")
	}
}

func TestChangesOfViews(t *testing.T) {
	huge := []views.Entry{{View: "other", Key: "A:1", Value: strings.Repeat("x", views.MaxBytes)}}
	s := stateAfter(ChangeViews(oneEntry, false), ChangeViews(oneEntry, true), ChangeViews(huge, true), ChangeViews(nil, true))
	var details []string
	for _, e := range s.History().All() {
		details = append(details, e.Detail)
	}
	if got := strings.Join(details, "; "); got != "A:1: none → B:2; A:1: B:2 → none" || s.Views() != nil {
		t.Errorf("events: %s; entries: %v", got, s.Views().Entries())
	}
}
