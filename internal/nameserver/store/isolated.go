package store

import (
	"context"
	"errors"
	"time"

	"namesrv/cluster"
	"namesrv/internal/nameserver/reply"
)

// UseOverlay gives the store a second one for the overlay. The given RaftCluster must add commands to the journal without
// waiting for other peers. UseOverlay must be called before the first request.
func (s *Store) UseOverlay(isolated RaftCluster) {
	s.onOverlay = New(Config{Tables: s.Tables, Raft: isolated, NodeID: s.NodeID})
	s.onOverlay.source = s.Tables.Overlay
}

// IsOverlay reports whether this is the store for the overlay.
func (s *Store) IsOverlay() bool { return s.source != s.Tables }

func (s *Store) keepsJournal() bool {
	return s.onOverlay != nil && s.WithoutLeader != ServeNothing && s.Raft.HasLastKnownState()
}

// JournalsWrites reports whether this peer is isolated, and lets brokers change its overlay.
func (s *Store) JournalsWrites() bool { return s.Raft.IsIsolated() && s.keepsJournal() }

// Arrival is the moment at which a request arrived.
type Arrival struct {
	at    time.Time
	since uint64 // a log index that was committed before
}

// arrivalKey is the context key of an Arrival.
type arrivalKey struct{}

// ArrivalOf returns when the request of a context arrived, or else the present moment.
func (s *Store) ArrivalOf(ctx context.Context) Arrival {
	if a, ok := ctx.Value(arrivalKey{}).(Arrival); ok {
		return a
	}
	return Arrival{time.Now(), max(s.Raft.Applied(), s.LeaderIndex.Load())}
}

// OrJournal runs a change that a broker has asked for. If the log does not take it in time, OrJournal runs it again with the store for
// the overlay. It does so at once while the journal has earlier changes of the group, because their order matters. The key of
// the broker can be "".
//
// A change that was lost with a leader first goes to the next one, if there is time. Otherwise, a healthy cluster would acknowledge
// what its other peers do not know. The repetition is safe, because brokers send each change to all peers anyway.
func (s *Store) OrJournal[T any](
	ctx context.Context, group, key string, change func(context.Context, *Store) (T, error),
) (T, error) {
	arrival, lastTry := s.ArrivalOf(ctx), time.Now().Add(min(mostOf(ctx), reply.RequestLimit))
	if !s.Tables.Overlay.unhide(group, key) {
		result, err := change(ctx, s)
		for s.goesToJournal(err) && !s.Raft.IsIsolated() && time.Now().Before(lastTry) {
			time.Sleep(20 * time.Millisecond)
			result, err = change(ctx, s)
		}
		if !s.goesToJournal(err) {
			s.Tables.Overlay.dropReplayedEnds(group, s.Raft.Applied())
			return result, err
		}
	}
	requestOf(ctx).markUnconfirmed()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reply.RequestLimit) // the first attempt may have used up the time
	defer cancel()
	return change(context.WithValue(ctx, arrivalKey{}, arrival), s.onOverlay)
}

// goesToJournal reports whether the journal may take a change that has failed with the given error.
func (s *Store) goesToJournal(err error) bool {
	return (errors.Is(err, cluster.ErrNoLeader) || errors.Is(err, cluster.ErrUnknownOutcome) || errors.Is(err, context.DeadlineExceeded)) && s.keepsJournal()
}
