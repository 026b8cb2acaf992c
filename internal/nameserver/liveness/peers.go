package liveness

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/nameserver/reginterval"
)

// repeatInterval is the time after which a peer repeats its report to the leader that a broker has disconnected, because
// the report can be lost when the leader changes.
const repeatInterval = 500 * time.Millisecond

// movedWait is how long the next report waits for the peers to say which brokers have moved to them. It is short, because that
// report can name further brokers, and a peer may be down.
const movedWait = 100 * time.Millisecond

// Run tells the leader when brokers have closed their last connection to this peer. It asks brokers that are overdue. While this
// peer is a read replica, it also reports the brokers that it hears. It returns when ctx ends.
func (s *Sessions) Run(ctx context.Context, members Members, logger hclog.Logger) {
	var background sync.WaitGroup
	defer background.Wait()
	background.Go(func() { s.reportSeen(ctx, members, logger) })
	background.Go(func() { s.watchSilence(ctx, logger) })
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.ended:
		}
		for keys := s.goneForLeader(); len(keys) > 0 && ctx.Err() == nil; keys = s.goneForLeader() {
			now := s.clock.Now()
			if err := ReportGone(ctx, members, keys); err != nil {
				logger.Debug("failed to report disconnected brokers to the leader", "brokers", len(keys), "error", err)
			}
			select {
			case <-ctx.Done():
			case <-time.After(repeatInterval):
			}
			querying, queried := context.WithTimeout(ctx, movedWait)
			background.Go(func() { s.forgetMoved(ctx, members, keys, now); queried() })
			<-querying.Done()
		}
	}
}

// goneForLeader is like RecentlyGone, but leaves out brokers whose silence a partition of this peer can explain. The
// leader would not wait for a replica to retract such a report.
func (s *Sessions) goneForLeader() []string {
	keys := s.RecentlyGone()
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(keys, func(key string) bool {
		e := s.byBroker[key]
		return s.cutOff != 0 && e != nil && e.state == unresponsive
	})
}

// ReportGone tells the leader that at most MaxGone brokers have left this peer.
func ReportGone(ctx context.Context, members peerrpc.Members, keys []string) error {
	return peerrpc.Call(ctx, members, "", &peerpb.Message{Kind: &peerpb.Message_Disconnected{Disconnected: &peerpb.Disconnected{Brokers: keys}}}, nil)
}

// forgetMoved asks the other peers about brokers that have disconnected from this peer. If a broker is connected to
// another peer, and has disconnected from this one before the given time, this peer no longer reports it to the leader
// as disconnected. Otherwise, the leader would remove the broker if that other peer stopped a few seconds later.
func (s *Sessions) forgetMoved(ctx context.Context, members peerrpc.Members, keys []string, before time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, briefWait(members))
	defer cancel()
	queryConnected(ctx, members, keys, func(key string) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if e := s.byBroker[key]; e != nil && e.goneAt <= before {
			s.transitionLocked(e, foundElsewhere, s.clock.Now())
		}
	})
}

// queryConnected asks members about at most MaxGone brokers, and calls connected for each broker that is connected to one of
// them. It does so as soon as this member answers, possibly in several goroutines at once.
func queryConnected(ctx context.Context, members peerrpc.Members, keys []string, connected func(key string)) {
	peerrpc.FromEach(members, func(member string) (any, error) {
		brokers, err := queryMember(ctx, members, member, &peerpb.LivenessQuery{Brokers: keys})
		for i, b := range brokers[:min(len(brokers), len(keys))] {
			if b.Connected {
				connected(keys[i])
			}
		}
		return nil, err
	})
}

// MarkAtLeader makes sure that the next registration of a broker is written to the Raft log, so that a removal of the
// present registration has no effect on the next one. It returns false if the broker has already registered again.
func MarkAtLeader(ctx context.Context, members peerrpc.Members, key string, registered uint64) (bool, error) {
	var m peerpb.Marked
	err := peerrpc.Call(ctx, members, "", &peerpb.Message{Kind: &peerpb.Message_Mark{Mark: &peerpb.Mark{Broker: key, Registered: registered}}}, &m)
	return m.Done, err
}

// RespondToQuery answers the question of another peer about some brokers: whether each of them is connected to this
// peer, and how long it has been silent.
func (s *Sessions) RespondToQuery(q *peerpb.LivenessQuery) *peerpb.LivenessResponse {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.clock.Now()
	a := &peerpb.LivenessResponse{Brokers: make([]*peerpb.LivenessResponse_Broker, len(q.Brokers))}
	for i, key := range q.Brokers {
		a.Brokers[i] = new(peerpb.LivenessResponse_Broker)
		if at, ok := s.verified[key]; ok {
			a.Brokers[i].VerifiedAgoMillis = new(uint64((now - at).Milliseconds()))
		}
		if e := s.byBroker[key]; e != nil {
			l := s.registered(key)
			gone := e.state.isGone() && l != nil && l.LogIndex == e.goneIndex // otherwise, it has registered elsewhere since
			a.Brokers[i].Connected, a.Brokers[i].Gone, a.Brokers[i].Mute = e.isConnected(), gone, gone && e.state == unresponsive
			a.Brokers[i].Registered = slices.ContainsFunc(e.conns, func(c brokerConn) bool { return c.registered })
			a.Brokers[i].Unreachable, a.Brokers[i].GoneAgoMillis = e.whyUnreachable(), e.goneAgoMillis()
			a.Brokers[i].Denied = e.denied > e.lastSeen && now-e.denied < reginterval.MaxWait
			if len(e.conns) > 0 {
				newest := e.conns[len(e.conns)-1]
				a.Brokers[i].Source = newest.RemoteAddr()
				a.Brokers[i].ConnectedAgoMillis = uint64((now - newest.since) / time.Millisecond)
				a.Brokers[i].Version = newest.version
			}
			a.Brokers[i].RequestAgoMillis = uint64((now - e.lastSeen) / time.Millisecond)
			a.Brokers[i].SeenAgoMillis = new(a.Brokers[i].RequestAgoMillis)
		}
	}
	return a
}

// queryEach asks all members whether the given brokers are connected to them, and when each broker has last sent them a
// request. The result contains, by member ID, one response for each broker, in the given order. A member that does not
// answer is missing.
func queryEach(ctx context.Context, members peerrpc.Members, keys []string) map[string][]*peerpb.LivenessResponse_Broker {
	return peerrpc.AboutBrokers(members, keys, func(member string, part []string) ([]*peerpb.LivenessResponse_Broker, error) {
		return queryMember(ctx, members, member, &peerpb.LivenessQuery{Brokers: part})
	})
}

func queryMember(ctx context.Context, members peerrpc.Members, member string, q *peerpb.LivenessQuery) ([]*peerpb.LivenessResponse_Broker, error) {
	a := new(peerpb.LivenessResponse)
	err := peerrpc.Call(ctx, members, member, &peerpb.Message{Kind: &peerpb.Message_LivenessQuery{LivenessQuery: q}}, a)
	return a.Brokers, err
}

// Connection describes how a broker is connected to a peer. A peer remembers only the newest connections of each
// broker. When all of these have ended, an older one may still be open, so the broker still counts as connected for a
// while. Source is then "", and Open and Version are 0.
type Connection struct {
	Member  string        // member ID of the peer
	Source  string        // IP address from which the broker connects
	Open    time.Duration // time since the broker first registered over the connection
	Seen    time.Duration // time since the peer last received a request from the broker
	Version int           // protocol version of the broker, such as 513 for 5.5.0

	Unreachable string // why the peer's probes cannot reach the broker's port; "" if they can, or if that is unknown
}

// maxConnections is the maximum number of brokers for which QueryConnections asks the members. No real cluster has so
// many brokers, but any client can register brokers that do not exist.
const maxConnections = 10_000

// QueryConnections asks all peers which of the given brokers are connected to them. The brokers are given by their keys
// in the tables, see fsm.Key. The result contains the connections of each broker by its key, sorted by the member ID of
// the peer. If a peer does not answer before ctx ends, its connections are missing.
func QueryConnections(ctx context.Context, members peerrpc.Members, keys []string) map[string][]Connection {
	return QueryContacts(ctx, members, keys).Connections
}

// Contacts is what the reachable peers know about some brokers, by the keys of the brokers.
type Contacts struct {
	Connections map[string][]Connection
	Verified    map[string]time.Time // when an orphan last responded to a probe from any peer
}

// QueryContacts is like QueryConnections, and also reports the probes of orphans.
func QueryContacts(ctx context.Context, members peerrpc.Members, keys []string) Contacts {
	keys = keys[:min(len(keys), maxConnections)]
	verified, queried := make(map[string]time.Time), time.Now()
	found := make(map[string][]Connection, len(keys))
	responses := queryEach(ctx, members, keys)
	for _, member := range slices.Sorted(slices.Values(members.MemberIDs())) {
		for i, b := range responses[member] {
			if b.VerifiedAgoMillis != nil {
				if at := queried.Add(-peerrpc.FromMillis(*b.VerifiedAgoMillis)); at.After(verified[keys[i]]) {
					verified[keys[i]] = at
				}
			}
			if b.Connected {
				host, _, _ := net.SplitHostPort(b.Source)
				found[keys[i]] = append(found[keys[i]], Connection{
					Member: member, Source: host, Version: int(b.Version), Unreachable: b.Unreachable,
					Open: peerrpc.FromMillis(b.ConnectedAgoMillis), Seen: peerrpc.FromMillis(b.RequestAgoMillis),
				})
			}
		}
	}
	return Contacts{Connections: found, Verified: verified}
}
