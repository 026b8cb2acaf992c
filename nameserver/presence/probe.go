package presence

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/fsm"
	"namesrv/nameserver/brokerclient"
	"namesrv/nameserver/peerpb"
	"namesrv/nameserver/peers"
	"namesrv/remoting"
)

// Silence is not death. A proxy can forget a connection, and after an outage, TCP can stay silent for about as long as the outage
// lasted. So before a broker is removed early, every voter probes it: it asks at the registered address, over a new connection.

const (
	// probeTimeout is for a nearby broker. It is less than briefWait, because each removal of a dead machine waits this long.
	probeTimeout = 400 * time.Millisecond
	// patientProbeTimeout is for an overdue broker, and fits between witnessAfter and muteAfter.
	patientProbeTimeout = 2500 * time.Millisecond
	insistTrips         = 4 // round trips to wait on a broker's own connections, see Question.Insist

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
		s.returned, s.backOff, s.cutOff = now, min(now-s.cutOff+muteAfter, maxBackOff), 0
		for _, e := range s.byBroker {
			if e.question != nil && !e.isAt(asWitness) {
				e.ended = 0
				s.askOverdueLocked(e, now)
			}
		}
	}
}

// AnswerItself is like AnswerQuestion, but probes the brokers first for which the question asks this.
func (s *Sessions) AnswerItself(ctx context.Context, q *peerpb.Question) *peerpb.Answer {
	answering := s.probeAll(ctx, q.Probe, q.Insist)
	a := s.AnswerQuestion(q)
	for i, key := range q.Brokers {
		a.Brokers[i].Answers = slices.Contains(answering, key)
	}
	if q.ProbeUnheard {
		s.probeUnheard(ctx, q.Brokers, a)
	}
	return a
}

// AnswerPeer is like AnswerItself, but holds no silence against a broker that an outage of this peer can explain.
func (s *Sessions) AnswerPeer(ctx context.Context, q *peerpb.Question) *peerpb.Answer {
	if !q.Decides {
		return s.AnswerItself(ctx, q)
	}
	excused, isCutOff := s.silentSinceOutage(q.Brokers)
	a := s.AnswerItself(ctx, &peerpb.Question{Brokers: q.Brokers, Probe: slices.Concat(q.Probe, excused)})
	for i, b := range a.Brokers {
		if b.Answers && slices.Contains(excused, q.Brokers[i]) {
			b.HeardAgoMillis = proto.Uint64(0)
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
		if e := s.byBroker[key]; e != nil && (s.cutOff != 0 || e.heard < s.returned && now < s.returned+s.backOff) {
			silent = append(silent, key)
		}
	}
	return silent, s.cutOff != 0
}

// Probe returns those of the given brokers that answer over a new connection. They keep their whole timeouts.
func (s *Sessions) Probe(ctx context.Context, keys []string) []string {
	return s.probeAll(ctx, keys, false)
}

func (s *Sessions) probeAll(ctx context.Context, keys []string, insists bool) (answering []string) {
	var asking sync.WaitGroup
	for _, key := range keys {
		asking.Go(func() {
			isAbsent := s.client.Probe(ctx, brokerOf(key), probeTimeout).IsAbsent()
			if isAbsent && !(insists && s.answersOnItsConns(ctx, key)) {
				return
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			if e := s.byBroker[key]; e != nil {
				if e.ended = 0; e.isAt(mute) {
					e.question.stage = spared
				}
			}
			answering = append(answering, key)
		})
	}
	asking.Wait()
	return answering
}

// probeOverdueLocked probes a broker that has not answered on its own connections. The broker keeps its whole timeout
// unless the probe fails.
func (s *Sessions) probeOverdueLocked(ctx context.Context, e *session) {
	q := e.question
	q.isProbing = true
	s.probes.Go(func() {
		result := s.client.Probe(ctx, brokerOf(e.key), patientProbeTimeout)
		s.mu.Lock()
		defer s.mu.Unlock()
		if q.isProbing = false; !result.IsAbsent() {
			q.stage = spared
		}
	})
}

func brokerOf(key string) brokerclient.Broker {
	name, addr := fsm.SplitKey(key)
	return brokerclient.Broker{Name: name, Addr: addr}
}

// answersOnItsConns is for a broker whose address no peer can reach.
func (s *Sessions) answersOnItsConns(ctx context.Context, key string) bool {
	ctx, cancel := context.WithTimeout(ctx, insistTrips*s.client.RoundTrip())
	defer cancel()
	var sent []remoting.Question
	s.mu.Lock()
	if e := s.byBroker[key]; e != nil && len(e.conns) > 0 {
		sent = s.sendQuestionsLocked(e)
	}
	s.mu.Unlock()
	for len(sent) > 0 && !slices.ContainsFunc(sent, remoting.Question.IsAnswered) {
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return false
		}
	}
	return len(sent) > 0
}

// Answering returns which of a few brokers answer any member now, at their addresses or over their own connections.
func Answering(ctx context.Context, members peers.Members, keys []string) map[string]bool {
	if len(keys) == 0 {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answering := make(map[string]bool)
	answers := peers.AboutBrokers(members, keys, func(member string, part []string) ([]*peerpb.Answer_Broker, error) {
		brokers, err := ask(ctx, members, member, &peerpb.Question{Brokers: part, Probe: part, Insist: true})
		if err == nil && !slices.ContainsFunc(brokers, func(b *peerpb.Answer_Broker) bool { return !b.Answers }) {
			cancel() // the other members can add nothing
		}
		return brokers, err
	})
	for _, brokers := range answers {
		for i, b := range brokers {
			answering[keys[i]] = answering[keys[i]] || b.Answers
		}
	}
	return answering
}
