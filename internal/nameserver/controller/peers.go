package controller

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
)

const (
	// responseTrips is the timeout for asking another peer which brokers are alive, in round trips of the Raft profile. If a
	// host fails on which both a peer and a master run, the election of the next master waits this long for the peer.
	responseTrips = 2

	// maxSuspects is the maximum number of broker groups in one message to the leader. Their names can have 1 kB each.
	maxSuspects = 1000
)

// Run tells the leader when a broker no longer sends heartbeats to this peer, so that the leader checks its group at
// once. If such a message is lost, the leader still checks the group within a second, because it checks all groups
// regularly.
func (h *Heartbeats) Run(ctx context.Context, members peerrpc.Members, log hclog.Logger) {
	next := time.NewTimer(time.Hour)
	defer next.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.wake:
		case <-next.C:
		}
		groups, wait := h.gone()
		next.Reset(wait)
		for part := range slices.Chunk(groups, maxSuspects) {
			m := &peerpb.Message{Kind: &peerpb.Message_Suspects{Suspects: &peerpb.Suspects{Brokers: part}}}
			if err := peerrpc.Call(ctx, members, "", m, nil); err != nil {
				log.Debug("failed to report lost brokers to the leader", "groups", len(part), "error", err)
			}
		}
	}
}

// gone returns the groups of dead brokers that this peer has not yet reported to the leader. The result wait is the
// time until the next broker counts as dead if it sends no other heartbeat.
func (h *Heartbeats) gone() (groups []string, wait time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.clock.Now()
	wait = time.Hour
	for m, b := range h.byMember {
		if b.told || b.gone == 0 {
			continue
		}
		if left := b.goneAt() - now; left > 0 {
			wait = min(wait, left)
			continue
		}
		b.told = true
		groups = append(groups, m.broker)
	}
	return groups, wait
}

// Respond tells another peer what this peer knows about the brokers of some groups: which of them are alive, and where
// their logs end.
func (h *Heartbeats) Respond(q *peerpb.GroupQuery) *peerpb.GroupResponse {
	state := h.tables.State()
	a := &peerpb.GroupResponse{Groups: make([]*peerpb.GroupResponse_Group, len(q.Brokers))}
	for i, broker := range q.Brokers {
		a.Groups[i] = new(peerpb.GroupResponse_Group)
		record := state.MasterRecord(broker)
		if record == nil {
			continue
		}
		for id, s := range h.of(record) {
			a.Groups[i].Members = append(a.Groups[i].Members, s.message(id))
		}
	}
	return a
}

// queryAll asks all peers except the read replicas which brokers of some groups are alive. The result has one map for each
// group, in the same order. It contains the status of each broker by its id, except for brokers that no peer knows. If a
// peer does not answer, the result contains only what the other peers know.
func queryAll(ctx context.Context, members peerrpc.Members, groups []string) []map[int64]BrokerStatus {
	known := make([]map[int64]BrokerStatus, len(groups))
	for i := range known {
		known[i] = make(map[int64]BrokerStatus)
	}
	responses := peerrpc.AboutBrokers(peerrpc.Awaited(members), groups, func(member string, part []string) ([]*peerpb.GroupResponse_Group, error) {
		ctx, cancel := context.WithTimeout(ctx, responseTrips*members.RoundTrip())
		defer cancel()
		a := new(peerpb.GroupResponse)
		err := peerrpc.Call(ctx, members, member, &peerpb.Message{Kind: &peerpb.Message_Groups{Groups: &peerpb.GroupQuery{Brokers: part}}}, a)
		return a.Groups, err
	})
	for _, groups := range responses {
		for i, g := range groups {
			combine(known[i], g)
		}
	}
	return known
}

// combine adds the response of one peer about the brokers of a group to those of the other peers.
func combine(known map[int64]BrokerStatus, g *peerpb.GroupResponse_Group) {
	for _, m := range g.Members {
		known[m.Id] = known[m.Id].with(statusOf(m))
	}
}
