package alone

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/singleflight"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/nameserver/brokerclient"
	"namesrv/nameserver/peerpb"
	"namesrv/nameserver/presence"
	"namesrv/nameserver/store"
)

// Receiver takes journals at the leader, for one term.
//
// Package fsm refuses what the log has overtaken. But the log does not know everything: a broker can have died without ever being
// in it, or have come back with a registration that changed nothing. So a broker enters or leaves the routes only if it answers
// accordingly.
type Receiver struct {
	Node    presence.Leader
	Term    uint64
	Tables  store.Source
	Expirer *presence.Expirer

	running singleflight.Group // a message arrives once over each way between two peers
}

// Receive stores what is new in the entries of a journal. The caller also passes their encoded message.
func (r *Receiver) Receive(ctx context.Context, journal *peerpb.Journal, encoded []byte) (*peerpb.Receipt, error) {
	if len(journal.Entries) == 0 {
		return &peerpb.Receipt{Index: r.Node.Applied()}, nil
	}
	receipt, err, _ := r.running.Do(string(encoded), func() (any, error) { return r.receive(ctx, journal) })
	return receipt.(*peerpb.Receipt), err
}

func (r *Receiver) receive(ctx context.Context, journal *peerpb.Journal) (*peerpb.Receipt, error) {
	deadlines := r.Expirer.Deadlines()
	if _, err := r.Node.ReadIndex(ctx); err != nil || deadlines == nil {
		return nil, cluster.ErrNoLeader
	}
	var entries []fsm.Late
	policy := r.Tables.State().AccessPolicy()
	sum, level := policySum(policy), r.Node.FeatureLevel()
	for _, e := range journal.Entries {
		late, err := fsm.DecodeLate(e.Command, e.Since)
		if err == nil && e.Policy == sum { // a newer policy may refuse the sender
			entries = append(entries, late.AtLevel(level))
		}
	}
	for i, l := range entries {
		if l.IsEnd() && !slices.ContainsFunc(entries[i+1:], func(later fsm.Late) bool { return later.Key == l.Key }) {
			entries[i].Since = r.Node.Applied() // doubt checks whether the broker is gone now
		}
	}
	doubted, err := r.doubt(ctx, deadlines, entries)
	if err != nil {
		return nil, err
	}
	entries = slices.DeleteFunc(entries, func(l fsm.Late) bool { return slices.Contains(doubted, l.Key) })
	var needed []fsm.Late
	isMarked := make(map[string]bool) // before the tables are read, because the mark ends with the removal
	for _, l := range entries {
		isMarked[l.Key] = deadlines.IsMarked(l.Key)
	}
	r.Tables.State().PreviewJournal(entries, func(l fsm.Late, res fsm.Result) {
		if res.Changed || isMarked[l.Key] {
			needed = append(needed, l)
		}
	})
	if len(needed) > 0 && r.Tables.State().AccessPolicy() == policy {
		command := fsm.AtLevel(fsm.EncodeJournal(needed), level)
		if _, err := r.Node.ProposeInTerm(ctx, r.Term, command); err != nil && !errors.Is(err, cluster.ErrTooLarge) {
			return nil, err
		}
	}
	return &peerpb.Receipt{Index: r.Node.Applied(), Doubted: doubted}, nil
}

var errProbeNotSent = errors.New("this peer or another one is too busy to probe a broker")

// doubt returns the brokers that would enter the routes but do not answer, or would leave them but answer.
func (r *Receiver) doubt(ctx context.Context, deadlines *presence.Deadlines, entries []fsm.Late) (doubted []string, err error) {
	var keys []string
	before := r.Tables.State()
	after := before.PreviewJournal(entries, func(fsm.Late, fsm.Result) {})
	for _, l := range entries {
		stored := before.LiveByKey(l.Key)
		if (stored == nil) == (after.LiveByKey(l.Key) == nil) || slices.Contains(keys, l.Key) {
			continue
		}
		if keys = append(keys, l.Key); stored != nil {
			deadlines.Mark(l.Key, stored.Registered) // if it starts after the question, its registration overtakes the end
		}
	}
	for i, liveness := range presence.ProbeEverywhere(ctx, r.Node, keys) {
		if liveness == brokerclient.Unknown {
			return nil, cmp.Or(ctx.Err(), errProbeNotSent) // the sender retries
		}
		isAlive, enters := liveness == brokerclient.Alive, after.LiveByKey(keys[i]) != nil
		if isAlive != enters {
			doubted = append(doubted, keys[i])
		}
	}
	return doubted, nil
}
