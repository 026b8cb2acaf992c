package fsm

import (
	"bytes"
	"slices"
	"testing"

	"namesrv/fsm/history"
)

func electionOf(node, previous string, leaderlessMillis int64) LeaderChange {
	return LeaderChange{Node: node, Previous: previous, LeaderlessMillis: leaderlessMillis}
}

func TestElectionChangesOnlyTheHistory(t *testing.T) {
	w := newFilledWorld(t)
	tables := snapshotOf(t, w.state().WithoutHistory(), 0)
	for _, tc := range []struct {
		change LeaderChange
		want   string
	}{
		{electionOf("n2", "n1", 1), "n2 became the leader | no leader for at most 0.1 s | it was elected to replace n1"},
		{electionOf("n2", "n1", 1200), "n2 became the leader | no leader for at most 1.2 s | it was elected to replace n1"},
		{electionOf("n2", "n2", 60_001), "n2 became the leader | no leader for at most 61 s | it had lost the leadership, and was elected again"},
		{electionOf("n2", "n1", 72*3600_000), "n2 became the leader | no leader for at most 72 h | it was elected to replace n1"},
		{electionOf("n3", "", 3600_000), "n3 became the leader | no leader for at most 60 min, counted from the previous change | it was elected after a restart"},
		{electionOf("n3", "", -3600_000), "n3 became the leader | no leader for an unknown time | it was elected after a restart"},
	} {
		w.apply(RecordLeaderChange(tc.change))
		if got := w.newEvents(); got != tc.want {
			t.Errorf("%+v:\n%s\nwant:\n%s", tc.change, got, tc.want)
		}
	}
	if !bytes.Equal(tables, snapshotOf(t, w.state().WithoutHistory(), 0)) {
		t.Error("the tables have changed")
	}
}

// TestElectionsCannotDisplaceOtherEvents uses an event without a client, and elections that are older than
// historyAddressDays. Neither has the address of a host, but they must not compete for the same share of the history.
func TestElectionsCannotDisplaceOtherEvents(t *testing.T) {
	const day = 24 * 3600_000
	f := New()
	f.Apply(1, 0, mustDecode(Init(nil, nil, "", nil)))
	election := mustDecode(RecordLeaderChange(electionOf("n2", "n1", 1000)))
	for index := uint64(2); index < 80000; index++ {
		f.Apply(index, int64(index/20000)*100*day, election)
	}
	log := f.State().History()
	if log.Dropped() == 0 {
		t.Fatal("the history is not full")
	}
	if !slices.ContainsFunc(log.All(), func(e *history.Event) bool { return e.Title == "the cluster was formed" }) {
		t.Error("the elections have displaced the only other event")
	}
}
