package nameserver

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/liveness"
	"namesrv/internal/panics"
	"namesrv/nameserver/peerpb"
	"namesrv/nameserver/peers"
)

// repeatInterval is the time after which a peer repeats its report to the leader that a broker has disconnected, because
// the report can be lost when the leader changes.
const repeatInterval = 500 * time.Millisecond

// Run tells the leader when brokers have closed their last connection to this peer, and forgets removed brokers. It
// returns when ctx ends.
func (s *Sessions) Run(ctx context.Context, members raftMembers, logger hclog.Logger) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { s.cleanRegularly(ctx) })
	running.Go(func() { s.replicas.Run(ctx, members, logger) })
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.ended:
		}
		for keys := s.recentlyGone(); len(keys) > 0 && ctx.Err() == nil; keys = s.recentlyGone() {
			now := s.clock.Now()
			report := &peerpb.Message{Kind: &peerpb.Message_Disconnected{Disconnected: &peerpb.Disconnected{Brokers: keys}}}
			if err := peers.Ask(ctx, members, "", report, nil); err != nil {
				logger.Debug("the leader was not told about disconnected brokers", "brokers", len(keys), "error", err)
			}
			select {
			case <-ctx.Done():
			case <-time.After(repeatInterval):
			}
			s.forgetMoved(ctx, members, keys, now)
		}
	}
}

// forgetMoved asks the other peers about brokers that have disconnected from this peer. If a broker is connected to
// another peer, and has disconnected from this one before the given time, this peer no longer reports it to the leader
// as disconnected. Otherwise, the leader would remove the broker if that other peer stopped a few seconds later.
func (s *Sessions) forgetMoved(ctx context.Context, members raftMembers, keys []string, before time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, repeatInterval) // a peer that does not answer must not delay the next report for long
	defer cancel()
	seen := askAll(ctx, members, keys)
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, key := range keys {
		if e := s.byBroker[key]; e != nil && seen[i].Connected && e.ended <= before {
			e.ended = 0
		}
	}
}

// markAtLeader makes sure that the next registration of a broker is written to the Raft log, so that a removal of the
// present registration has no effect on the next one. It returns false if the broker has already registered again.
func markAtLeader(ctx context.Context, members peers.Members, key string, registered uint64) (bool, error) {
	var m peerpb.Marked
	err := peers.Ask(ctx, members, "", &peerpb.Message{Kind: &peerpb.Message_Mark{Mark: &peerpb.Mark{Broker: key, Registered: registered}}}, &m)
	return m.Done, err
}

// HandlePeerMessage answers a message that another peer has sent, or that this peer has sent to itself. It is meant for
// cluster.Config.HandlePeerMessage.
func (l *LeaderTasks) HandlePeerMessage(_ context.Context, _ string, payload []byte) (answer []byte, err error) {
	if failed := panics.Catch(l.log, "answer a peer", func() { answer, err = l.answerPeer(payload) }); failed != nil {
		return nil, failed
	}
	return answer, err
}

func (l *LeaderTasks) answerPeer(payload []byte) ([]byte, error) {
	var m peerpb.Message
	if err := proto.Unmarshal(payload, &m); err != nil {
		return nil, err
	}
	switch {
	case m.GetQuestion() != nil:
		return proto.Marshal(l.sessions.answerQuestion(m.GetQuestion()))
	case m.GetCheckup() != nil:
		c, err := l.condition()
		if err != nil {
			return nil, err
		}
		return proto.Marshal(c)
	case m.GetAccess() != nil:
		report, err := l.access()
		if err != nil {
			return nil, err
		}
		return proto.Marshal(&peerpb.AccessReport{Report: report})
	case m.GetListClients() != nil:
		return proto.Marshal(l.sessions.clients.List(m.GetListClients()))
	case m.GetListWriters() != nil:
		return proto.Marshal(l.sessions.clients.Writers(m.GetListWriters()))
	case m.GetListUsed() != nil:
		return proto.Marshal(l.sessions.clients.Used(m.GetListUsed()))
	case m.GetDisconnected() != nil:
		l.brokersDisconnected(m.GetDisconnected().Brokers)
		return nil, nil
	case m.GetReplicas() != nil:
		return proto.Marshal(l.sessions.replicas.Answer(m.GetReplicas()))
	case m.GetSuspects() != nil:
		l.elector.Suspect(m.GetSuspects().Brokers)
		return nil, nil
	case m.GetMark() != nil:
		done, err := l.mark(m.GetMark().Broker, m.GetMark().Registered)
		if err != nil {
			return nil, err
		}
		return proto.Marshal(&peerpb.Marked{Done: done})
	}
	return nil, fmt.Errorf("unknown message of %d bytes", len(payload))
}

// answerQuestion answers the question of another peer about some brokers: whether each of them is connected to this
// peer, and how long it has been silent.
func (s *Sessions) answerQuestion(q *peerpb.Question) *peerpb.Answer {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.clock.Now()
	a := &peerpb.Answer{Brokers: make([]*peerpb.Answer_Broker, len(q.Brokers))}
	for i, key := range q.Brokers {
		a.Brokers[i] = new(peerpb.Answer_Broker)
		if e := s.byBroker[key]; e != nil {
			a.Brokers[i].Connected = len(e.conns) > 0
			a.Brokers[i].Registered = slices.ContainsFunc(e.conns, func(c brokerConn) bool { return c.registered })
			if len(e.conns) > 0 {
				newest := e.conns[len(e.conns)-1]
				a.Brokers[i].Source = newest.RemoteAddr()
				a.Brokers[i].ConnectedAgoMillis = uint64((now - newest.since) / time.Millisecond)
				a.Brokers[i].Version = newest.version
			}
			a.Brokers[i].RequestAgoMillis = uint64((now - e.heard) / time.Millisecond)
			a.Brokers[i].HeardAgoMillis = proto.Uint64(a.Brokers[i].RequestAgoMillis)
		}
	}
	return a
}

// raftMembers sends messages to the members, and knows which of them answer Raft heartbeats. cluster.Node implements it.
type raftMembers interface {
	peers.Members
	HasAnsweredSince(member string, since time.Time) bool
}

// A member that misses a question counts as busy, not as stopped, if it answers a Raft heartbeat more than lateAnswer later.
const lateAnswer = time.Second

// askAll asks all members whether the given brokers are connected to them, and when each broker has last sent them a
// request. It combines the answers: a broker is connected if it is connected to any member, and its newest request to
// any member counts.
func askAll(ctx context.Context, members raftMembers, keys []string) []liveness.Sighting {
	seen, asked := make([]liveness.Sighting, len(keys)), time.Now()
	answers := askEach(ctx, members, keys)
	missing := len(answers) < len(members.MemberIDs())
	isBusy := slices.ContainsFunc(members.MemberIDs(), func(id string) bool {
		return answers[id] == nil && members.HasAnsweredSince(id, asked.Add(lateAnswer))
	})
	for _, brokers := range answers {
		for i, b := range brokers {
			seen[i].PeerBusy = isBusy
			seen[i].Incomplete = seen[i].Incomplete || missing && !b.Registered
			seen[i].Connected = seen[i].Connected || b.Connected
			if b.HeardAgoMillis == nil {
				continue
			}
			if ago := fromMillis(*b.HeardAgoMillis); !seen[i].Heard || ago < seen[i].Ago {
				seen[i].Heard, seen[i].Ago = true, ago
			}
		}
	}
	return seen
}

// askEach asks all members whether the given brokers are connected to them, and when each broker has last sent them a
// request. The result contains, by member ID, one answer for each broker, in the given order. A member that does not
// answer is missing.
func askEach(ctx context.Context, members peers.Members, keys []string) map[string][]*peerpb.Answer_Broker {
	return peers.AboutBrokers(members, keys, func(member string, part []string) ([]*peerpb.Answer_Broker, error) {
		a := new(peerpb.Answer)
		err := peers.Ask(ctx, members, member, &peerpb.Message{Kind: &peerpb.Message_Question{Question: &peerpb.Question{Brokers: part}}}, a)
		return a.Brokers, err
	})
}

// fromMillis converts a number of milliseconds that another peer has sent. It limits the number, so that the duration cannot
// overflow.
func fromMillis(ms uint64) time.Duration {
	return time.Duration(min(ms, uint64(1<<40))) * time.Millisecond
}
