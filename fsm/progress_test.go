package fsm

import (
	"bytes"
	"errors"
	"maps"
	"testing"

	"namesrv/fsm/masters"
)

func (w *world) progress(had masters.Offsets) {
	w.t.Helper()
	w.apply(RecordProgress(map[string]masters.Progress{"x": {SyncEpoch: w.state().MasterRecord("x").SyncEpoch, Had: had}}))
}

func (w *world) wantHad(want masters.Offsets) {
	w.t.Helper()
	if got := w.state().MasterRecord("x").Had; !maps.Equal(got, want) {
		w.t.Errorf("the members have had %v, want %v", got, want)
	}
}

// newLoneMaster returns a group in which broker 1 is the master, and broker 2 is out of sync.
func newLoneMaster(t *testing.T) *world {
	w := newWorld(t)
	w.change("x", masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: 1, Addr: "A"}})
	w.change("x", masters.Join{Cluster: "c", ID: 2, Addr: "B"})
	w.change("x", masters.Elect{Winner: 1})
	return w
}

func TestWhatMembersHaveHad(t *testing.T) {
	w := newLoneMaster(t)
	w.progress(masters.Offsets{1: 90, 2: 50, 9: 70})
	w.progress(masters.Offsets{1: 80})
	w.apply(RecordProgress(map[string]masters.Progress{"x": {SyncEpoch: 0, Had: masters.Offsets{1: 500}}, "unknown": {}}))
	w.wantHad(masters.Offsets{1: 90, 2: 50})

	w.change("x", masters.Sync{Master: 1, MasterEpoch: 1, SyncEpoch: 1, InSync: []int64{1, 2}})
	w.wantHad(masters.Offsets{1: 50, 2: 50}) // the new slave may lack what the master had alone

	w.change("x", masters.Elect{Winner: 2, MasterEpoch: 1, SyncEpoch: 2, Had: masters.Offsets{1: 60, 2: 60}})
	w.change("x", masters.Clean{IDs: []int64{1}})
	w.wantHad(masters.Offsets{2: 60})
}

func TestAnyMemberMaySucceedARestartedMaster(t *testing.T) {
	for _, winner := range []int64{1, 2} {
		w, elect := newLoneMaster(t), masters.Elect{Winner: winner, MasterEpoch: 1, SyncEpoch: 1}
		w.apply(ChangeMasterRecord("x", masters.Restart{MasterEpoch: 0}))
		if w.apply(ChangeMasterRecord("x", elect)).Changed {
			t.Errorf("broker %d has replaced a running master", winner)
		}
		w.change("x", masters.Restart{MasterEpoch: 1})
		w.change("x", elect)
		if r := w.state().MasterRecord("x"); r.Master != winner || r.MasterEpoch != 2 || r.Restarted {
			t.Errorf("the record is %+v", r)
		}
	}
}

func TestGroupHistoryIsOnlyInSnapshots(t *testing.T) {
	w := newLoneMaster(t)
	before := w.state()
	w.progress(masters.Offsets{1: 90})
	w.change("x", masters.Restart{MasterEpoch: 1})
	after := w.state()
	if before.RegistrationCacheKey("c", "x", "A") != after.RegistrationCacheKey("c", "x", "A") {
		t.Error("the cache of registrations is emptied")
	}
	if !bytes.Equal(must(before.Checksum()), must(after.Checksum())) || before.History().Last() != after.History().Last() {
		t.Error("backups or events have changed")
	}
	must(0, w.f.RestoreSnapshot(bytes.NewReader(w.snapshot())))
	if w.wantHad(masters.Offsets{1: 90}); !w.state().MasterRecord("x").Restarted {
		t.Error("the restart is forgotten")
	}
}

func TestGroupHistoryNeedsLevel12(t *testing.T) {
	for _, command := range []Proposal{
		RecordProgress(nil),
		RecordEarlySlave("c", "x", "B"),
		ChangeMasterRecord("x", masters.Restart{}),
		ChangeMasterRecord("x", masters.Elect{Had: masters.Offsets{1: 1}}),
	} {
		if _, err := Decode(atVersion(command, 11).Encode(Level)); !errors.Is(err, ErrBadCommand) {
			t.Errorf("%v: %v", command.message, err)
		}
	}
}

func TestEarlySlaveHasOneVacancy(t *testing.T) {
	w, slave := newWorld(t), reg("x", 1, "old")
	w.register(reg("x", 0, "A"))
	w.register(slave)
	w.remove(slave)
	for range 2 {
		w.apply(RecordEarlySlave("c", "x", "new"))
	}
	if list := w.state().VacanciesOf("x"); len(list) != 1 || list[0].Addr != "new" || !list[0].IsEarlySlave() {
		t.Errorf("the vacancies are %+v", list)
	}
}

func TestCleaningAGroupEndsItsVacancies(t *testing.T) {
	for level, want := range map[uint32]int{11: 1, 12: 0} {
		w, master := newLoneMaster(t), reg("x", 0, "A")
		w.level = level
		w.register(master)
		w.remove(master)
		if w.change("x", masters.Clean{}); len(w.state().VacanciesOf("x")) != want {
			t.Errorf("level %d: the vacancies are %+v", level, w.state().VacanciesOf("x"))
		}
	}
}
