package isolated

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/singleflight"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/nameserver/store"
)

// JournalReceiver takes journals at the leader, for one term.
//
// Package fsm refuses what the log has superseded. But the log does not know everything: a broker can have died without ever being
// in it, or have come back with a registration that changed nothing. So a broker enters or leaves the routes only if it answers
// accordingly.
type JournalReceiver struct {
	Node    liveness.Leader
	Term    uint64
	Tables  store.Source
	Expirer *liveness.Expirer

	running singleflight.Group // a message arrives once over each way between two peers
	turns   groupLocks
}

// Receive stores what is new in the entries of a journal. The caller also passes their encoded message.
func (r *JournalReceiver) Receive(ctx context.Context, journal *peerpb.Journal, encoded []byte) (*peerpb.Receipt, error) {
	if len(journal.Entries) == 0 {
		return &peerpb.Receipt{Index: r.Node.Applied()}, nil
	}
	receipt, err, _ := r.running.Do(string(encoded), func() (any, error) { return r.receive(ctx, journal) })
	return receipt.(*peerpb.Receipt), err
}

func (r *JournalReceiver) receive(ctx context.Context, journal *peerpb.Journal) (*peerpb.Receipt, error) {
	deadlines, received := r.Expirer.Deadlines(), time.Now()
	if _, err := r.Node.ReadIndex(ctx); err != nil || deadlines == nil {
		return nil, cluster.ErrNoLeader
	}
	var entries []fsm.JournalEntry
	policy := r.Tables.State().AccessPolicy()
	sum := policySum(policy)
	for _, e := range journal.Entries {
		entry, err := fsm.DecodeJournalEntry(e.Command, e.Since)
		if err == nil && e.Policy == sum { // a newer policy may refuse the sender
			at := received.Add(-peerrpc.FromMillis(e.AgeMillis))
			entries = append(entries, entry.Backdated(at.UnixMilli()))
		}
	}
	if entries = withoutFormerRoles(entries); len(entries) == 0 {
		return &peerpb.Receipt{Index: r.Node.Applied()}, nil
	}
	var ended []string
	for i, l := range entries {
		if l.IsEnd() && !slices.ContainsFunc(entries[i+1:], func(later fsm.JournalEntry) bool { return later.Key == l.Key }) {
			entries[i].Since = r.Node.Applied() // doubt checks whether the broker is gone now
			ended = append(ended, l.Key)
		}
	}
	doubted, release, err := r.verify(ctx, deadlines, entries)
	if err != nil {
		return nil, err
	}
	defer release()
	doubted = append(doubted, stopping(r.Tables.State(), entries)...)
	if r.Tables.State().AccessPolicy() == policy {
		if err := r.write(ctx, deadlines, without(entries, doubted)); err != nil {
			return nil, err
		}
	}
	for _, key := range ended {
		// An older registration that was still waiting for the disks can overtake an end. The sender then offers it again.
		if r.Tables.State().RegisteredByKey(key) != nil && !slices.Contains(doubted, key) {
			doubted = append(doubted, key)
		}
	}
	return &peerpb.Receipt{Index: r.Node.Applied(), Doubted: doubted}, nil
}

// stopping returns the brokers for which a probe proves nothing yet, because they have just unregistered.
func stopping(state *fsm.State, entries []fsm.JournalEntry) (keys []string) {
	for _, l := range entries {
		if state.MayBeStopping(l, time.Now().UnixMilli()) {
			keys = append(keys, l.Key)
		}
	}
	return keys
}

// withoutFormerRoles leaves out registrations for an ID that their broker has given up since. They would displace the
// stored holder of that ID, although no probe can confirm them.
func withoutFormerRoles(entries []fsm.JournalEntry) (current []fsm.JournalEntry) {
	for i, l := range entries {
		if !slices.ContainsFunc(entries[i+1:], func(later fsm.JournalEntry) bool { return later.EndsRoleOf(l) }) {
			current = append(current, l)
		}
	}
	return current
}

func without(entries []fsm.JournalEntry, keys []string) []fsm.JournalEntry {
	return slices.DeleteFunc(slices.Clone(entries), func(l fsm.JournalEntry) bool { return slices.Contains(keys, l.Key) })
}

// verify probes every broker that the entries of one group would add or remove. It returns holding the group's turn, so
// that no other journal invalidates the result. Otherwise, one peer's journal could replace a broker's address, and
// another's could put the old address back without a probe.
func (r *JournalReceiver) verify(ctx context.Context, deadlines *liveness.Deadlines, entries []fsm.JournalEntry) (
	doubted []string, release func(), err error,
) {
	for probed := make(routeChanges); ; {
		if release, err = r.turns.take(ctx, entries[0].Group); err != nil {
			return nil, nil, err
		}
		unprobed := joiningOrLeaving(r.Tables.State(), without(entries, doubted))
		for key := range probed {
			delete(unprobed, key)
		}
		if len(unprobed) == 0 {
			return doubted, release, nil
		}
		release() // probes can take seconds
		more, err := r.doubt(ctx, deadlines, unprobed)
		if err != nil {
			return nil, nil, err
		}
		doubted = append(doubted, more...)
		maps.Copy(probed, unprobed)
	}
}

// write logs those entries that change the tables.
func (r *JournalReceiver) write(ctx context.Context, deadlines *liveness.Deadlines, entries []fsm.JournalEntry) error {
	var needed []fsm.JournalEntry
	isMarked := make(map[string]bool) // before the tables are read, because the mark ends with the removal
	for _, l := range entries {
		isMarked[l.Key] = deadlines.IsMarked(l.Key)
	}
	r.Tables.State().PreviewJournal(entries, func(l fsm.JournalEntry, res fsm.Result) {
		if res.Changed || isMarked[l.Key] {
			needed = append(needed, l)
		}
	})
	if len(needed) == 0 {
		return nil
	}
	command := fsm.ReplayJournal(needed).Encode(r.Node.FeatureLevel())
	if _, err := r.Node.ProposeInTerm(ctx, r.Term, command); !errors.Is(err, cluster.ErrTooLarge) {
		return err
	}
	return nil
}

// routeChanges has the stored registrations of brokers that would leave the routes, and nil for those that would enter them.
// A broker also enters them with a new ID, because it can displace another one.
type routeChanges map[string]*fsm.RegisteredBroker

func joiningOrLeaving(before *fsm.State, entries []fsm.JournalEntry) routeChanges {
	found := make(routeChanges)
	after := before.PreviewJournal(entries, func(fsm.JournalEntry, fsm.Result) {})
	for _, l := range entries {
		switch stored, next := before.RegisteredByKey(l.Key), after.RegisteredByKey(l.Key); {
		case next != nil && (stored == nil || stored.ID != next.ID):
			found[l.Key] = nil
		case next == nil && stored != nil:
			found[l.Key] = stored
		}
	}
	return found
}

var errProbeNotSent = errors.New("this peer or another one is too busy to probe a broker")

// doubt returns the brokers that would enter the routes but do not answer, or would leave them but answer.
func (r *JournalReceiver) doubt(ctx context.Context, deadlines *liveness.Deadlines, m routeChanges) (doubted []string, err error) {
	for key, stored := range m {
		if stored != nil {
			deadlines.Mark(key, stored.LogIndex) // if it starts after the question, its registration overtakes the end
		}
	}
	keys := slices.Sorted(maps.Keys(m))
	for i, outcome := range liveness.ProbeEverywhere(ctx, r.Node, keys) {
		if outcome == brokerclient.Unknown {
			return nil, cmp.Or(ctx.Err(), errProbeNotSent) // the sender retries
		}
		if isAlive, enters := outcome == brokerclient.Alive, m[keys[i]] == nil; isAlive != enters {
			doubted = append(doubted, keys[i])
		}
	}
	return doubted, nil
}
