package controller

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/util/wait"
)

// An election does not wait for read replicas. Instead, each replica tells the voters regularly which brokers it hears. It
// tells all of them, so that a new leader knows these brokers from its first moment.

const (
	reportInterval = 500 * time.Millisecond

	// reportDelay is how old the content of a report is assumed to be, at most, when it arrives.
	reportDelay = time.Second
)

// replicaReport is what a read replica has last said about a broker.
type replicaReport struct {
	BrokerStatus
	received, expires time.Duration
}

// counts reports whether r still says something about a broker. own is what this peer knows itself, or nil. If the broker has
// closed its connection to this peer, only a later report shows that it runs. A paused replica therefore delays no election
// for a broker that was connected to all voters.
func (r replicaReport) counts(own *heartbeat, now time.Duration) bool {
	hasLeft := own != nil && own.gone > 0 && now >= own.gone
	return now < r.expires && (!hasLeft || r.received > own.gone+reportDelay)
}

// Report sends the reports of this peer while it is a read replica. It returns when ctx ends.
func (h *Heartbeats) Report(ctx context.Context, members peerrpc.Members) {
	var sending sync.WaitGroup
	defer sending.Wait()
	for wait.Tick(ctx, reportInterval) {
		if !peerrpc.IsReplica(members) {
			continue
		}
		for part := range slices.Chunk(h.seen(), maxSuspects) {
			m := &peerpb.Message{Kind: &peerpb.Message_SeenMembers{SeenMembers: &peerpb.SeenMembers{Brokers: part}}}
			for _, to := range peerrpc.Awaited(members).MemberIDs() {
				if to != members.MemberID() {
					sending.Go(func() { _ = peerrpc.Call(ctx, members, to, m, nil) }) // the next report replaces a lost one
				}
			}
		}
	}
}

// seen returns the brokers that this peer hears, and the dead ones for which its earlier reports may still count, or
// which are known to have messages of the present epoch.
func (h *Heartbeats) seen() (list []*peerpb.SeenMembers_Broker) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.clock.Now()
	for m, b := range h.byMember {
		record, status := h.tables.State().MasterRecord(m.broker), h.statusOf(b, now)
		hasMessages := record != nil && status.Ends.epoch == record.MasterEpoch
		if now < b.goneAt()+b.timeout || hasMessages {
			list = append(list, &peerpb.SeenMembers_Broker{
				Group: m.broker, Member: status.message(m.id), TimeoutMillis: uint64(b.timeout.Milliseconds()),
			})
		}
	}
	return list
}

// Reported stores the report of a read replica. For each broker, it counts until the broker's timeout has passed.
func (h *Heartbeats) Reported(from string, seen *peerpb.SeenMembers) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.clock.Now()
	for _, b := range seen.Brokers {
		m := memberKey{b.Group, b.Member.GetId()}
		if h.reports[m] == nil {
			h.reports[m] = make(map[string]replicaReport)
		}
		h.reports[m][from] = replicaReport{BrokerStatus: statusOf(b.Member), received: now, expires: now + min(peerrpc.FromMillis(b.TimeoutMillis), maxTimeout)}
	}
}

func (h *Heartbeats) dropExpiredReportsLocked() {
	now := h.clock.Now()
	for m, byReplica := range h.reports {
		maps.DeleteFunc(byReplica, func(_ string, r replicaReport) bool { return now >= r.expires })
		if len(byReplica) == 0 {
			delete(h.reports, m)
		}
	}
}
