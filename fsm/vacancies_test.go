package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"namesrv/fsm/masters"
)

// trio returns a world with the group "x", whose members are 0=A, 1=B and 2=C.
func trio(w *world) *world {
	for id, addr := range []string{"A", "B", "C"} {
		w.register(reg("x", int64(id), addr))
	}
	return w
}

func (w *world) deadMembers() string {
	var addrs []string
	for _, v := range w.state().DeadMembers("x") {
		addrs = append(addrs, v.Addr)
	}
	return strings.Join(addrs, " ")
}

// act plays steps such as "kill A", "stop A" and "join A 0" in the group "x".
func (w *world) act(steps string) {
	for step := range strings.SplitSeq(steps, ", ") {
		var verb, addr string
		var id int64
		_, _ = fmt.Sscan(step, &verb, &addr, &id) // only "join" has all three
		r, index := reg("x", id, addr), uint64(0)
		if l := w.registrationOf(r); l != nil {
			index = l.LogIndex
		}
		switch verb {
		case "join":
			w.register(r)
		case "kill":
			w.remove(r)
		case "stop":
			w.applyFrom("broker", Unregister(Key("c", "x", addr), index))
		case "dismiss":
			w.applyFrom("admin", Dismiss(Vacancy{Cluster: "c", Broker: "x", Addr: addr}))
		case "forget":
			w.applyFrom("admin", ForgetLost("x"))
		default:
			w.t.Fatalf("unknown step %q", step)
		}
	}
}

func TestDeadMembers(t *testing.T) {
	for _, tc := range []struct{ name, steps, want string }{
		{"death", "kill C", "C"},
		{"graceful shutdown", "stop C", ""},
		{"return", "kill C, join C 2", ""},
		{"return with another address and ID", "kill C, join N 7", ""},
		{"one of two returns", "kill B, kill C, join B 2", "C"},
		{"one of two returns at another address", "kill B, kill C, join N 1", "C"},
		{"restart of another member", "kill C, stop B, join B 1", "C"},
		{"restart of another pod", "kill C, stop B, join N 7", "C"},
		{"death during a restart", "stop B, kill C, join N 1", "C"},
		{"return after a retirement", "stop B, kill C, join N 7", ""},
		{"pod replaced before its removal", "kill C, join N 1", "C"},
		{"failover", "kill A, join B 0", "A"},
		{"failover before the removal", "join B 0", "A"},
		{"switchover", "join B 0, join A 1", ""},
		{"unregistration after the failover", "join B 0, stop A", ""},
		{"DLedger members start without a role", "kill C, stop A, stop B, join A -1, join B -1, join A 0, join B 1", "C"},
		{"part of a dead group returns", "kill A, kill B, kill C, join A 0, join B 1", "C"},
		{"dismissal", "kill B, kill C, dismiss C", "B"},
		{"death after a late dismissal", "kill C, join C 2, dismiss C, kill C", "C"},
		{"forgotten group", "kill A, kill B, kill C, forget, join A 0", ""},
		{"forgotten topics", "kill C, forget", "C"},
	} {
		w := trio(newWorld(t))
		if w.act(tc.steps); w.deadMembers() != tc.want {
			t.Errorf("%s: the dead members are %q, want %q", tc.name, w.deadMembers(), tc.want)
		}
	}
}

func TestVacanciesNeedLevel11(t *testing.T) {
	fromLevel11(t, func(w *world) bool {
		trio(w).act("kill C, join B 0")
		return len(w.state().Vacancies()) > 0
	})
}

func TestCleaningDismissesADeadMember(t *testing.T) {
	w := trio(newWorld(t))
	w.apply(ChangeMasterRecord("x", masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: 1, Addr: "C"}}))
	w.act("kill B, kill C")
	if w.apply(ChangeMasterRecord("x", masters.Clean{IDs: []int64{1}})); w.deadMembers() != "B" {
		t.Errorf("the dead members are %q", w.deadMembers())
	}
}

func TestVacanciesSurviveSnapshotsAndRestores(t *testing.T) {
	w := trio(newWorld(t))
	w.act("kill C, stop B")
	loaded, _, err := readSnapshot(bytes.NewReader(w.snapshot()), snapshotLimits{record: 1 << 20, tables: 1 << 30})
	if err != nil || !slices.Equal(loaded.Vacancies(), w.state().Vacancies()) {
		t.Fatalf("the snapshot differs: %v", err)
	}
	if len(loaded.WithoutHistory().Vacancies()) > 0 {
		t.Error("a backup has vacancies")
	}
	restore, err := NewRestore(loaded)
	if err != nil {
		t.Fatal(err)
	}
	w.act("join B 1")
	w.apply(restore.Proposal(""))
	if w.act("join B 1"); w.deadMembers() != "C" {
		t.Errorf("the dead members are %q", w.deadMembers())
	}
}

func TestChurnDoesNotDisplaceADeadMember(t *testing.T) {
	w := trio(newWorld(t))
	w.act("kill C")
	var removals []Removal
	for i := range maxVacancies {
		r := reg(fmt.Sprint("gone", i), 0, "G", topics())
		w.register(r)
		removals = append(removals, w.removal(r))
	}
	w.apply(RemoveBrokers(removals))
	if n := len(w.state().Vacancies()); n != maxVacancies || w.deadMembers() != "C" {
		t.Errorf("%d vacancies, and the dead members are %q", n, w.deadMembers())
	}
}

func TestVacancyHasTheTimeOfDeath(t *testing.T) {
	w := trio(newWorld(t))
	w.millis += 600_000
	died := w.millis - 300_000
	w.apply(RemoveBrokers([]Removal{w.removal(reg("x", 1, "B")).Backdated(died)}))
	if got := w.state().Vacancies()[0].Millis; got != died {
		t.Errorf("the vacancy began at %d, want %d", got, died)
	}
}
