package liveness

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/util/wait"
)

// The leader does not wait for read replicas before it removes a broker. This file has the two ways in which a replica
// keeps a broker nevertheless. internal/nameserver/DESIGN.md gives the reasons.

// reportInterval is the time between two reports of a read replica. It must be well below MinTimeout.
const reportInterval = 500 * time.Millisecond

// maxQueued is how many reports about disconnected brokers can wait for Expirer.queryReplicas, which only starts a goroutine
// for each.
const maxQueued = 64

// reportSeen tells the leader regularly which brokers have sent a request to this peer, while it is a read replica. A
// peer that is isolated reports, too, because it may have been demoted without knowing it. reportSeen returns when ctx ends.
func (s *Sessions) reportSeen(ctx context.Context, members peerrpc.Members, logger hclog.Logger) {
	var reported time.Duration // the leader knows of all requests before this time
	for wait.Tick(ctx, reportInterval) {
		now := s.clock.Now()
		if isReplica := peerrpc.IsReplica(members); isReplica || members.IsIsolated() {
			if err := sendSeen(ctx, members, s.seenSince(reported)); err != nil && isReplica {
				logger.Debug("failed to report this replica's live brokers to the leader", "error", err)
				continue
			}
		}
		reported = now
	}
}

func sendSeen(ctx context.Context, members peerrpc.Members, keys []string) error {
	for part := range slices.Chunk(keys, MaxGone) {
		if err := peerrpc.Call(ctx, members, "", &peerpb.Message{Kind: &peerpb.Message_Seen{Seen: &peerpb.Seen{Brokers: part}}}, nil); err != nil {
			return err
		}
	}
	return nil
}

// seenSince returns the brokers that have sent a request to this peer at or after the given time.
func (s *Sessions) seenSince(since time.Duration) (keys []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, e := range s.byBroker {
		if e.lastSeen >= since {
			keys = append(keys, key)
		}
	}
	return keys
}

// Seen must be called when a read replica has reported requests of the given brokers. It extends their deadlines.
func (e *Expirer) Seen(keys []string) {
	if d := e.Deadlines(); d != nil {
		d.Seen(keys)
	}
}

// awaitNewReplicas gives all brokers a new timeout if a member has become a replica, and returns the present replicas. The
// leader no longer asks a demoted voter about the requests that it has received, and the voter has not reported them.
func (e *Expirer) awaitNewReplicas(before, now []string) []string {
	if slices.ContainsFunc(now, func(id string) bool { return !slices.Contains(before, id) }) {
		e.Deadlines().Prolong(keysOf(e.tables.State()))
	}
	return now
}

// queryReplicas asks the read replicas about each broker that a peer reports as disconnected. A broker stays if a replica
// answers that it is connected before the leader has decided. queryReplicas returns when ctx ends.
func (e *Expirer) queryReplicas(ctx context.Context, members peerrpc.Members) {
	var querying sync.WaitGroup
	defer querying.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case keys := <-e.toQuery:
			querying.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, 2*briefWait(members))
				defer cancel()
				queryConnected(ctx, peerrpc.Replicas(members), keys, func(key string) {
					if d := e.Deadlines(); d != nil {
						d.Connected(key)
					}
				})
			})
		}
	}
}
