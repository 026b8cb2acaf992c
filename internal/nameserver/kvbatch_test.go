package nameserver

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
)

// putTogether sends KV writes while earlier batches are still running, and returns their errors. Each write has the form
// "namespace key value", and its value is also the address of its client.
func putTogether(t *testing.T, g *fakeRaft, writes ...string) []error {
	errs := make([]error, len(writes))
	synctest.Test(t, func(t *testing.T) {
		b := &kvBatcher{store: store.New(store.Config{Tables: g.tables, Raft: g}), running: make(chan struct{}, 1)}
		b.running <- struct{}{}
		var wg sync.WaitGroup
		for i, write := range writes {
			f := strings.Fields(write)
			wg.Go(func() { errs[i] = b.put(store.WithClient(t.Context(), f[2], "test"), f[0], f[1], f[2]) })
			synctest.Wait()
		}
		<-b.running
		wg.Wait()
	})
	return errs
}

// TestWaitingKVWritesShareALogEntry promises that small writes to different keys of a namespace need only one log entry,
// and that the history still names the client of each write.
func TestWaitingKVWritesShareALogEntry(t *testing.T) {
	t.Parallel()
	g := &fakeRaft{tables: store.NewTables()}
	errs := putTogether(t, g, "n a 1", "n b 2", "n a 3", "other c 4", "n d "+strings.Repeat("5", maxBatchedWrite))
	if want := []error{nil, nil, errNotBatched, errNotBatched, errNotBatched}; !slices.Equal(errs, want) || g.entries() != 1 {
		t.Fatalf("%v with %d log entries, want %v with one", errs, g.entries(), want)
	}
	var got []string
	for _, e := range g.tables.State().History().All() {
		value, _ := g.tables.State().KV("n", e.Key)
		got = append(got, e.Key+"="+value+" by "+e.Client)
	}
	if want := []string{"a=1 by 1", "b=2 by 2"}; !slices.Equal(got, want) {
		t.Errorf("history %q, want %q", got, want)
	}
}

// TestFailedKVBatch promises that the writes of a failed batch are repeated only if they were certainly not stored.
func TestFailedKVBatch(t *testing.T) {
	t.Parallel()
	full := store.NewTables()
	if _, err := applyTo(full, 1, fsm.ChangeSettings(map[string]string{"maxTableBytes": "1"}).Encode(fsm.Level)); err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		group *fakeRaft
		want  []error
	}{
		"full tables":           {&fakeRaft{tables: full, index: 1}, []error{errNotBatched, errNotBatched}},
		"no leader":             {&fakeRaft{tables: store.NewTables(), propose: cluster.ErrNoLeader}, []error{errNotBatched, errNotBatched}},
		"no answer":             {&fakeRaft{tables: store.NewTables(), propose: cluster.ErrUnknownOutcome}, []error{cluster.ErrUnknownOutcome, cluster.ErrUnknownOutcome}},
		"no answer, but stored": {&fakeRaft{tables: store.NewTables(), propose: cluster.ErrUnknownOutcome, apply: true}, []error{nil, nil}},
	} {
		if errs := putTogether(t, tt.group, "n a 1", "n b 2"); !slices.EqualFunc(errs, tt.want, errors.Is) {
			t.Errorf("%s: %v, want %v", name, errs, tt.want)
		}
	}
}
