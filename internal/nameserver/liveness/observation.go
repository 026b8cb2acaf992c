package liveness

import (
	"context"
	"slices"
	"time"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
)

// Observation combines the responses of all peers to the question whether a broker is still alive.
type Observation struct {
	Connected bool          // the broker has an open connection to some peer, and has not failed to answer there, or it answers a probe
	Seen      bool          // the broker has sent a request to some peer
	Ago       time.Duration // time since the last sign of life of the broker; only set if Seen is true

	Gone    bool // the broker has left some peer, and has not been found at another one since
	Mute    bool // the broker has not answered the question of some peer
	Watched bool // some peer gets the registrations of the broker, or did so until it left
	Denied  bool // some peer's access control is denying the broker's requests

	Responded    bool // the broker has responded to some peer's probe
	Inconclusive bool // a probe or the whole query was canceled or not sent, so the broker may be alive
	ProvenGone   bool // some peer's probe has shown that the broker is no longer at its address, or no longer in its role

	GoneAgo time.Duration // time since the last peer found the broker gone; 0 if none has

	Verified    bool          // some peer has recently verified the broker as an orphan
	VerifiedAgo time.Duration // only set if Verified is true

	// Incomplete means that one peer has not answered, and that the broker has not registered at
	// some other peer. The heartbeats may then go only to the missing peer, for example through a load balancer.
	Incomplete bool

	// PeerBusy means that one peer is running, but has not answered in time. The broker may be
	// connected to that peer, whatever the others have seen.
	PeerBusy bool
}

// add takes the response of one peer into account.
func (o *Observation) add(b *peerpb.LivenessResponse_Broker) {
	o.Connected, o.Gone, o.Mute = o.Connected || b.Connected || hasResponded(b), o.Gone || b.Gone, o.Mute || b.Mute
	o.Responded, o.Inconclusive = o.Responded || hasResponded(b), o.Inconclusive || b.Inconclusive
	o.Watched = o.Watched || b.Connected && b.Registered || b.Gone
	o.ProvenGone, o.Denied = o.ProvenGone || b.ProvenGone, o.Denied || b.Denied
	if ago := peerrpc.FromMillis(b.GetVerifiedAgoMillis()); b.VerifiedAgoMillis != nil && (!o.Verified || ago < o.VerifiedAgo) {
		o.Verified, o.VerifiedAgo = true, ago
	}
	if ago := peerrpc.FromMillis(b.GoneAgoMillis); ago > 0 && (o.GoneAgo == 0 || ago < o.GoneAgo) {
		o.GoneAgo = ago
	}
	if ago := peerrpc.FromMillis(b.GetSeenAgoMillis()); b.SeenAgoMillis != nil && (!o.Seen || ago < o.Ago) {
		o.Seen, o.Ago = true, ago
	}
}

// liveness is the combined result of the peers' probes.
func (o Observation) liveness() brokerclient.Liveness {
	switch {
	case o.Responded:
		return brokerclient.Alive
	case o.Inconclusive:
		return brokerclient.Unknown
	}
	return brokerclient.Absent
}

// combine merges the members' answers about n brokers. ctx is that of the query.
func combine(ctx context.Context, responses map[string][]*peerpb.LivenessResponse_Broker, n int) []Observation {
	seen := make([]Observation, n)
	for i := range seen {
		seen[i].Inconclusive = ctx.Err() != nil
		for _, brokers := range responses {
			seen[i].add(brokers[i])
		}
	}
	return seen
}

// Members sends messages to the members, and knows which of them answer Raft heartbeats. cluster.Node implements it.
type Members interface {
	peerrpc.Members
	HasRespondedSince(member string, since time.Time) bool
}

const (
	// A member that misses a question counts as busy, not as stopped, if it answers a Raft heartbeat more than busyAfter later.
	busyAfter = time.Second
	// The leader waits only briefWait for a member that has answered no Raft heartbeat for downAfter. Otherwise, a machine
	// that fails with a peer and a broker would delay the removal of this broker.
	downAfter = 5 * time.Second
)

// briefWait is the timeout for a member that may be down, and whose response is not essential.
func briefWait(members peerrpc.Members) time.Duration { return 2 * members.RoundTrip() }

// queryAll asks all members except the read replicas whether the given brokers are connected to them, and when each broker
// has last sent them a request. It combines the responses: a broker is connected if it is connected to any member, and its
// newest request to any member counts. The members first probe the brokers in the last list.
func queryAll(ctx context.Context, members Members, keys []string, probe ...string) []Observation {
	queried := time.Now()
	awaited := peerrpc.Awaited(members)
	brief, cancel := context.WithTimeout(ctx, briefWait(members))
	defer cancel()
	responses := peerrpc.AboutBrokers(awaited, keys, func(member string, part []string) ([]*peerpb.LivenessResponse_Broker, error) {
		q := &peerpb.LivenessQuery{Brokers: part, Decides: true, Probe: probe}
		if member != members.MemberID() && !members.HasRespondedSince(member, queried.Add(-downAfter)) {
			return queryMember(brief, members, member, q)
		}
		return queryMember(ctx, members, member, q)
	})
	missing := len(responses) < len(awaited.MemberIDs())
	isBusy := slices.ContainsFunc(awaited.MemberIDs(), func(id string) bool {
		return responses[id] == nil && members.HasRespondedSince(id, queried.Add(busyAfter))
	})
	seen := combine(ctx, responses, len(keys))
	for _, brokers := range responses {
		for i, b := range brokers {
			seen[i].PeerBusy = isBusy
			seen[i].Incomplete = seen[i].Incomplete || missing && !b.Registered && !b.Gone
		}
	}
	return seen
}

// queryEveryMember is like queryAll, and adds the responses that read replicas give in a moment. A new leader has none of their reports.
func queryEveryMember(ctx context.Context, members Members, keys []string) []Observation {
	seen := queryAll(ctx, members, keys)
	ctx, cancel := context.WithTimeout(ctx, 2*briefWait(members))
	defer cancel()
	queryReplica := func(member string, part []string) ([]*peerpb.LivenessResponse_Broker, error) {
		return queryMember(ctx, members, member, &peerpb.LivenessQuery{Brokers: part, Decides: true})
	}
	for _, brokers := range peerrpc.AboutBrokers(peerrpc.Replicas(members), keys, queryReplica) {
		for i, b := range brokers {
			seen[i].add(b)
		}
	}
	return seen
}
