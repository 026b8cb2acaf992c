package store

import (
	"context"
	"errors"
	"time"

	"namesrv/cluster"
)

// ReadRules say what a read may use instead of a read index. Each kind of data has its own.
type ReadRules struct {
	lease       bool // a lease, which depends on clocks
	local       bool // this peer's tables, with Config.LocalReads
	late        bool // the last known tables, once the deadline of the context has passed
	usesOverlay bool // the overlay, while the journal has entries
	isKV        bool // without a leader, only ServeAll allows the last known tables
}

// The kinds of data. Without a leader, Config.WithoutLeader also allows the last known tables.
var (
	// BrokerList is like Routes, but may use a lease. Route queries use theirs inline.
	BrokerList = ReadRules{lease: true, local: true, late: true, usesOverlay: true}
	// Routes also covers lists of topics and brokers, settings and address views. Clients cannot work without routes.
	Routes = ReadRules{local: true, late: true, usesOverlay: true}
	// GroupMembers never come from the overlay, because a slave could replace a master that only this peer has lost.
	GroupMembers = ReadRules{local: true}
	// Stored is for administrators who need the replicated tables.
	Stored = ReadRules{}
	// KV values may be locks or switches, and no program notices that one is stale.
	KV = ReadRules{isKV: true}
)

// overlayPatience is how long a read of the overlay waits for a read index. Its query may have waited 2 s for another one, and
// clients give up after 3 s.
const overlayPatience = 400 * time.Millisecond

// Read returns the tables after a read index, or what the rules allow instead. It calls [Request.OnUnconfirmed] if it
// returns the overlay, or the last known tables after a failed read index.
func (s *Store) Read(ctx context.Context, rules ReadRules) (ReadResult, error) {
	if rules.lease && s.UseLease() && !s.Tables.Overlay.IsInUse() {
		return readResultOf(s.source, true), nil
	}
	usesOverlay := rules.usesOverlay && s.Tables.Overlay.IsInUse() && s.Raft.HasLastKnownState()
	if usesOverlay {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, overlayPatience)
		defer cancel()
	}

	var err error
	isLocal := rules.local && s.LocalReads && s.Raft.HasBeenUpToDate()
	if !isLocal {
		_, err = s.Raft.ReadIndex(ctx)
	}
	if err != nil {
		if !usesOverlay && !s.allowsStale(rules, err) {
			return ReadResult{}, s.explain(rules, err)
		}
		s.Unconfirmed.Add(1)
		requestOf(ctx).markUnconfirmed()
	}

	if usesOverlay || (rules.usesOverlay && s.Tables.Overlay.IsInUse()) { // the journal may have begun during the read index
		requestOf(ctx).markUnconfirmed()
		return readResultOf(s.Tables.Overlay, false), nil
	}
	return readResultOf(s.source, !isLocal && err == nil), nil
}

// allowsStale reports whether a read may use the last known tables after its read index has failed.
func (s *Store) allowsStale(rules ReadRules, err error) bool {
	if s.WithoutLeader == ServeNothing || (rules.isKV && s.WithoutLeader != ServeAll) {
		return false
	}
	// A removed peer closes its client port at once, but the queries that it has accepted must not fail.
	hasNoLeader := errors.Is(err, cluster.ErrNoLeader) || errors.Is(err, cluster.ErrRemoved)
	if hasNoLeader && s.Raft.HasLastKnownState() {
		return true
	}
	// A restarted peer that is still catching up may have served newer routes before.
	return rules.late && errors.Is(err, context.DeadlineExceeded) && s.Raft.HasBeenUpToDate()
}

// explain returns ErrOldKV if only the value of Config.WithoutLeader has prevented a read.
func (s *Store) explain(rules ReadRules, err error) error {
	if rules.isKV && errors.Is(err, cluster.ErrNoLeader) && s.WithoutLeader == ServeRoutes && s.Raft.HasLastKnownState() {
		return ErrOldKV
	}
	return err
}

func readResultOf(source Source, current bool) ReadResult {
	return ReadResult{source.State(), source, current}
}

// LookUp reads the tables, and searches them with find. If it finds nothing, and the tables may be stale, it searches
// again in current tables. This is necessary because clients delete their own data when a response says that something
// does not exist. If the tables cannot be brought up to date, the last known ones count for what the overlay lacks, and
// otherwise the error is cluster.ErrNoLeader.
func (s *Store) LookUp[T any](
	ctx context.Context, rules ReadRules, find func(ReadResult) (T, bool),
) (result T, found bool, err error) {
	v, err := s.Read(ctx, rules)
	if err == nil {
		result, found = find(v)
	}
	if err != nil || found || v.isUpToDate {
		return result, found, err
	}
	if v.Source != s.source {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, overlayPatience)
		defer cancel()
	}
	_, err = s.UpToDate(ctx)
	if err == nil || v.Source != s.source {
		result, found = find(readResultOf(s.source, err == nil))
	}
	if found {
		err = nil
	}
	return result, found, err
}
