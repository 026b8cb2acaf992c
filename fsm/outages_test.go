package fsm

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"namesrv/fsm/history"
)

func outageStep(step OutageStep, seconds int64) Proposal {
	return RecordOutage(OutageChange{Step: step, Member: "n2-4a", Node: "n2", At: 1000 * seconds, Why: "why"})
}

func TestOutageEvents(t *testing.T) {
	f := New()
	for i, step := range []Proposal{
		outageStep(OutageEnded, 1), outageStep(OutageBegan, 10), outageStep(OutageBegan, 11), outageStep(OutageEnded, 74),
		outageStep(OutageEnded, 75), outageStep(OutageBegan, 80), outageStep(MemberRemoved, 100), outageStep(MemberRemoved, 101),
	} {
		f.Apply(uint64(i+1), 200_000, mustDecode(step))
	}
	var got []string
	for _, e := range f.State().History().All() {
		got = append(got, time.UnixMilli(e.Millis).UTC().Format("04:05 ")+e.Title+": "+e.Detail)
	}
	want := []string{
		"00:10 n2 became unreachable: ", "01:14 n2 is reachable again: unreachable for 64 s",
		"01:20 n2 became unreachable: ", "01:40 n2 did not return before its removal: unreachable for 20 s",
	}
	if !slices.Equal(got, want) || len(f.State().MembersWithOutage()) > 0 {
		t.Errorf("got %q and %q, want %q and no member", got, f.State().MembersWithOutage(), want)
	}
}

func TestOutagesNeedLevel11(t *testing.T) {
	if _, err := Decode(atVersion(outageStep(OutageBegan, 1), 10).Encode(Level)); !errors.Is(err, ErrBadCommand) {
		t.Errorf("version 10: %v", err)
	}
}

func TestUnknownStartNeedsLevel12(t *testing.T) {
	began := RecordOutage(OutageChange{Step: OutageBegan, Member: "n2-4a", At: 1, StartUnknown: true})
	if _, err := Decode(atVersion(began, 11).Encode(Level)); !errors.Is(err, ErrBadCommand) {
		t.Errorf("level 11: %v", err)
	}
}

func TestOutagesSurviveSnapshotsAndRestores(t *testing.T) {
	w := newWorld(t)
	w.apply(outageStep(OutageBegan, 10))
	if s := w.state(); s.WithoutHistory().LastOutage("n2-4a").IsOpen() {
		t.Error("a backup contains the outage")
	}
	restore, err := NewRestore(emptyState())
	if err != nil {
		t.Fatal(err)
	}
	w.apply(restore.Proposal(""))
	loaded := New()
	if err := loaded.RestoreSnapshot(bytes.NewReader(w.snapshot())); err != nil || !loaded.State().LastOutage("n2-4a").IsOpen() {
		t.Errorf("the outage is lost: %v", err)
	}
}

func TestOutagesCannotDisplaceOtherEvents(t *testing.T) {
	const day = 24 * 3600
	f := New()
	f.Apply(1, 0, mustDecode(Init(nil, nil, "", nil)))
	for index := int64(2); f.State().History().Dropped() == 0; index++ {
		seconds := 1 + index/10000*100*day
		f.Apply(uint64(index), 1000*seconds, mustDecode(outageStep(OutageStep(index%2), seconds)))
	}
	if first := f.State().History().All()[0]; first.Kind != history.Member {
		t.Errorf("the outages have displaced the only other event: %+v", first)
	}
}

func TestBackdatedDeaths(t *testing.T) {
	const died = 5000
	for name, command := range map[string]func(Removal) Proposal{
		"by the leader": func(r Removal) Proposal { return RemoveBrokers([]Removal{r.Backdated(died)}) },
		"from a journal": func(r Removal) Proposal {
			entry, _ := DecodeJournalEntry(RemoveBrokers([]Removal{r}).Encode(Level), 50)
			return ReplayJournal([]JournalEntry{entry.Backdated(died)})
		},
	} {
		w, r := newWorld(t), reg("x", 0, "A")
		w.register(r)
		w.millis = 60_000
		w.apply(command(w.removal(r)))
		if got := w.state().Died()[0].Millis; got != died {
			t.Errorf("%s: the broker died at %d, want %d", name, got, died)
		}
	}
}
