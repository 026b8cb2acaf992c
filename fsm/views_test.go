package fsm

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/views"
)

var oneEntry = []views.Entry{{View: "outside", Key: "A:1", Value: "B:2"}}

func declaring() []byte {
	return EncodeRegister(&Registration{Cluster: "c", Broker: "b", Addr: "C:1", Declared: "outside=D:2"})
}

func stateAfter(commands ...[]byte) *State {
	f := New()
	for i, command := range commands {
		f.Apply(uint64(i+1), 0, mustDecode(command))
	}
	return f.State()
}

func TestViewsNeedLevel3(t *testing.T) {
	change := EncodeChangeViews(oneEntry, false)
	for i, command := range [][]byte{change, declaring(), EncodeInitWithPolicy(nil, nil, "", stateAfter(change).Views()),
		must(EncodeRestore(stateAfter(change))).Command, must(EncodeRestore(stateAfter(declaring()))).Command} {
		var m fsmpb.Command
		if err := proto.Unmarshal(command, &m); err != nil || Needs(command) != 3 {
			t.Fatalf("command %d needs level %d: %v", i, Needs(command), err)
		}
		m.Version = 2
		if _, err := Decode(marshal(&m)); !errors.Is(err, ErrBadCommand) {
			t.Errorf("command %d with version 2: %v", i, err)
		}
	}
}

func TestViewsInSnapshotsAndBackups(t *testing.T) {
	var backup bytes.Buffer
	if err := stateAfter(EncodeChangeViews(oneEntry, false), declaring()).WriteSnapshot(&backup, Origin{}); err != nil {
		t.Fatal(err)
	}
	saved, _, err := readSnapshot(&backup, snapshotLimits{record: 1 << 20, tables: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	s := stateAfter(must(EncodeRestore(saved)).Command)
	if s.Views().Value("outside", "A:1") != "B:2" || s.AddressIn("outside", s.Live("c", "b", "C:1")) != "D:2" {
		t.Errorf("the restore has lost an address: %v", s.Views().Entries())
	}
	if s = stateAfter(EncodeChangeViews(oneEntry, false), must(EncodeRestore(New().State())).Command); !s.Views().Has("outside") {
		t.Error("a backup without views has removed them")
	}
}

func TestChangesOfViews(t *testing.T) {
	huge := []views.Entry{{View: "other", Key: "A:1", Value: strings.Repeat("x", views.MaxBytes)}}
	s := stateAfter(EncodeChangeViews(oneEntry, false), EncodeChangeViews(oneEntry, true), EncodeChangeViews(huge, true), EncodeChangeViews(nil, true))
	var details []string
	for _, e := range s.History().All() {
		details = append(details, e.Detail)
	}
	if got := strings.Join(details, "; "); got != "A:1: none → B:2; A:1: B:2 → none" || s.Views() != nil {
		t.Errorf("events: %s; entries: %v", got, s.Views().Entries())
	}
}
