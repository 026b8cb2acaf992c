package liveness

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/fsm"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
)

// A silent connection does not prove that a broker is down: a proxy may have dropped it, and after an outage, TCP can
// stay silent for about as long as the outage lasted. So every voter probes a broker before it is removed early.

const (
	// probeTimeout is for a nearby broker. It is less than briefWait, because each removal of a dead machine waits this long.
	probeTimeout = 400 * time.Millisecond
	// patientProbeTimeout is for an overdue broker, and fits between probeAfter and pingTimeout.
	patientProbeTimeout = 2500 * time.Millisecond
	insistTrips         = 4 // round trips to wait on a broker's own connections, see peerpb.LivenessQuery.Insist

	maxBackOff = 2 * time.Minute // longest pause between two retransmissions in Linux
)

// SetCutOff must be called when this peer finds out whether it reaches a leader. Silence that it has noticed without one proves
// nothing, so it asks those brokers again afterwards.
func (s *Sessions) SetCutOff(is bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := max(s.clock.Now(), 1)
	switch {
	case is && s.cutOff == 0:
		s.cutOff = now
	case !is && s.cutOff != 0:
		s.returned, s.backOff, s.cutOff = now, min(now-s.cutOff+pingTimeout, maxBackOff), 0
		for _, e := range s.byBroker {
			if e.state.isSilent() {
				e.ping = s.pingLocked(e, now)
				s.transitionLocked(e, peerRejoined, now)
			}
		}
	}
}

// RespondToSelf is like RespondToQuery, but probes the brokers first for which the question asks this.
func (s *Sessions) RespondToSelf(ctx context.Context, q *peerpb.LivenessQuery) *peerpb.LivenessResponse {
	results := s.probeAll(ctx, q.Probe, q.Insist)
	a := s.RespondToQuery(q)
	for i, key := range q.Brokers {
		if liveness, wasProbed := results[key]; wasProbed {
			setProbeResult(a.Brokers[i], liveness)
		}
	}
	if q.Verify {
		s.verifyAll(ctx, q.Brokers, a)
	}
	if q.ProbeUnseen {
		s.probeUnseen(ctx, q.Brokers, a)
	}
	return a
}

// RespondToPeer is like RespondToSelf, but holds no silence against a broker that an outage of this peer can explain.
func (s *Sessions) RespondToPeer(ctx context.Context, q *peerpb.LivenessQuery) *peerpb.LivenessResponse {
	if !q.Decides {
		return s.RespondToSelf(ctx, q)
	}
	excused, isCutOff := s.silentSinceOutage(q.Brokers)
	a := s.RespondToSelf(ctx, &peerpb.LivenessQuery{Brokers: q.Brokers, Probe: slices.Concat(q.Probe, excused)})
	for i, b := range a.Brokers {
		if hasResponded(b) && slices.Contains(excused, q.Brokers[i]) {
			b.SeenAgoMillis = proto.Uint64(0)
		}
		if b.Mute && isCutOff {
			b.Connected, b.Gone, b.Mute = true, false, false
		}
	}
	return a
}

func (s *Sessions) silentSinceOutage(keys []string) (silent []string, isCutOff bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.clock.Now()
	for _, key := range keys {
		if e := s.byBroker[key]; e != nil && (s.cutOff != 0 || e.lastSeen < s.returned && now < s.returned+s.backOff) {
			silent = append(silent, key)
		}
	}
	return silent, s.cutOff != 0
}

// probeAbandonedLocked probes, in the background, the brokers that have closed their last connection while they waited
// for a response. A broker does so both when it crashes and when the request times out, so only a failed probe makes
// the close count.
func (s *Sessions) probeAbandonedLocked(ctx context.Context) {
	for _, e := range s.byBroker {
		mustProbe := e.hasAbandoned && len(e.conns) == 0 && e.isReachable()
		if e.hasAbandoned = false; !mustProbe {
			continue
		}
		lastSeen := e.lastSeen
		s.probes.Go(func() {
			result := s.client.Probe(ctx, brokerOf(e.key), patientProbeTimeout)
			isDown := result.Liveness() == brokerclient.Absent && !result.SeemsPaused()
			s.mu.Lock()
			defer s.mu.Unlock()
			if isDown && e.lastSeen == lastSeen {
				s.transitionLocked(e, closedByBroker, s.clock.Now())
			}
		})
	}
}

// Probe returns those of the given brokers that respond over a new connection. They keep their full timeouts.
func (s *Sessions) Probe(ctx context.Context, keys []string) (responding []string) {
	for key, liveness := range s.probeAll(ctx, keys, false) {
		if liveness == brokerclient.Alive {
			responding = append(responding, key)
		}
	}
	return responding
}

// probeAll probes brokers concurrently. With insists, it also pings those that are absent.
func (s *Sessions) probeAll(ctx context.Context, keys []string, insists bool) map[string]brokerclient.Liveness {
	probe := s.probePort
	if insists {
		probe = s.probeAndPing
	}
	results := make(map[string]brokerclient.Liveness) // guarded by s.mu
	var running sync.WaitGroup
	for _, key := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		running.Go(func() {
			liveness := probe(ctx, key)
			s.mu.Lock()
			defer s.mu.Unlock()
			results[key] = liveness
			if e := s.byBroker[key]; e != nil && liveness == brokerclient.Alive {
				s.transitionLocked(e, foundAlive, s.clock.Now())
			}
		})
	}
	running.Wait()
	return results
}

func (s *Sessions) probePort(ctx context.Context, key string) brokerclient.Liveness {
	return s.client.Probe(ctx, brokerOf(key), probeTimeout).Liveness()
}

func (s *Sessions) probeAndPing(ctx context.Context, key string) brokerclient.Liveness {
	if liveness := s.probePort(ctx, key); liveness != brokerclient.Absent {
		return liveness
	}
	return s.awaitPing(ctx, key)
}

// setProbeResult encodes the result of a probe for another peer. Responds is also set if the liveness is unknown,
// because such a broker must not be removed.
func setProbeResult(b *peerpb.LivenessResponse_Broker, liveness brokerclient.Liveness) {
	b.Responds, b.Inconclusive = liveness != brokerclient.Absent, liveness == brokerclient.Unknown
}

func hasResponded(b *peerpb.LivenessResponse_Broker) bool { return b.Responds && !b.Inconclusive }

func brokerOf(key string) brokerclient.Broker {
	name, addr := fsm.SplitKey(key)
	return brokerclient.Broker{Name: name, Addr: addr}
}

// awaitPing pings a broker and waits for the response. It is for brokers whose ports the peers cannot reach.
func (s *Sessions) awaitPing(ctx context.Context, key string) brokerclient.Liveness {
	var p *ping
	s.mu.Lock()
	if e := s.byBroker[key]; e != nil && len(e.conns) > 0 {
		p = s.pingLocked(e, s.clock.Now())
	}
	s.mu.Unlock()
	if p == nil {
		return brokerclient.Absent
	}
	timeout := time.After(brokerclient.FitDeadline(ctx, insistTrips*s.client.RoundTrip()))
	for !p.hasResponse() {
		select {
		case <-time.After(10 * time.Millisecond):
		case <-timeout:
			return brokerclient.Absent
		case <-ctx.Done():
			return brokerclient.Unknown
		}
	}
	return brokerclient.Alive
}

// ProbeEverywhere has all members probe and ping a few brokers, and returns their liveness in the same order. One
// response makes a broker alive.
func ProbeEverywhere(ctx context.Context, members peerrpc.Members, keys []string) []brokerclient.Liveness {
	querying, cancel := context.WithCancel(context.WithoutCancel(ctx)) // a caller in a hurry must not shorten the probes
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	responses := peerrpc.AboutBrokers(members, keys, func(member string, part []string) ([]*peerpb.LivenessResponse_Broker, error) {
		brokers, err := queryMember(querying, members, member, &peerpb.LivenessQuery{Brokers: part, Probe: part, Insist: true})
		if err == nil && !slices.ContainsFunc(brokers, func(b *peerpb.LivenessResponse_Broker) bool { return !hasResponded(b) }) {
			cancel() // the other members can add nothing
		}
		return brokers, err
	})
	results := make([]brokerclient.Liveness, len(keys))
	for i, seen := range combine(ctx, responses, len(keys)) {
		results[i] = seen.liveness()
	}
	return results
}
