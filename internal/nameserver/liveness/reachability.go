package liveness

import (
	"context"
	"time"

	"namesrv/internal/nameserver/brokerclient"
)

// A failed probe is evidence only if a probe could have succeeded. A firewall, NAT or TLS can keep peers away from the
// port of a healthy broker, so each peer tests the port while the broker is known to be alive.

const (
	// firstTestAfter spares programs that register only once. Brokers register again after 10 s.
	firstTestAfter = 5 * time.Second
	// retestAfter is the time between two successful tests, which notice a new firewall rule or a longer latency.
	retestAfter = 10 * time.Minute
	// A failed or rejected test can write an error to the log of the broker or of a firewall. The pause after a failed one
	// doubles from firstRetry to lastRetry. A rejected one has reached the broker, so the next can wait for lastRetry.
	firstRetry, lastRetry = 25 * time.Second, 24 * time.Hour

	maxTests = 32 // at the same time, so that tests leave most connections to probes
)

// reachability is what this peer knows about the port of a broker.
type reachability struct {
	outcome  brokerclient.Outcome // of the last test that got a response; NotSent if none did
	failure  error                // why the last test got none; nil if it did
	failedAt time.Duration
	next     time.Duration // earliest time of the next test
	pause    time.Duration // after the last test, if that has failed
}

// isReachable reports whether a probe would reach the broker if it were alive. A failed test counts only once the broker
// has been heard again, because it may have died just before the test.
func (s *session) isReachable() bool {
	hasFailedWhileAlive := s.port.failure != nil && s.lastSeen > s.port.failedAt
	return s.port.outcome != brokerclient.NotSent && !hasFailedWhileAlive
}

// whyUnreachable returns "" unless a test has shown that probes cannot reach the broker.
func (s *session) whyUnreachable() string {
	if s.isReachable() || s.port.failure == nil {
		return ""
	}
	return s.port.failure.Error()
}

// startTestsLocked tests the ports of the brokers that have just sent a request, and whose test is due.
func (s *Sessions) startTestsLocked(ctx context.Context, now time.Duration) {
	for _, e := range s.byBroker {
		isEstablished := e.interval.last-e.interval.first >= firstTestAfter
		if !isEstablished || e.lastSeen < e.port.next || now-e.lastSeen > oneRound {
			continue
		}
		if !s.tests.TryGo(func() error { s.testPort(ctx, e); return nil }) {
			return
		}
		e.port.next = now + firstRetry
	}
}

func (s *Sessions) testPort(ctx context.Context, e *session) {
	result := s.client.Measure(ctx, brokerOf(e.key))
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byBroker[e.key] == nil {
		s.client.Forget(brokerOf(e.key)) // Clean has run meanwhile
	}
	e.port.record(result, s.clock.Now())
}

func (r *reachability) record(result brokerclient.Result, now time.Duration) {
	switch result.Liveness() {
	case brokerclient.Alive:
		r.outcome, r.failure = result.Outcome, nil
	case brokerclient.Absent:
		r.failure, r.failedAt = result.Err(), now
	default:
		return
	}
	switch result.Outcome {
	case brokerclient.Responded:
		r.pause, r.next = 0, now+retestAfter
	case brokerclient.Rejected:
		r.pause, r.next = 0, now+lastRetry
	default:
		r.pause = min(max(2*r.pause, firstRetry), lastRetry)
		r.next = now + r.pause
	}
}

// AcceptsQueries reports whether a broker has answered the last test, so that a query writes no error to its log.
func (s *Sessions) AcceptsQueries(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.byBroker[key]
	return e != nil && e.port.outcome == brokerclient.Responded && e.port.failure == nil
}

// Reachable returns the sorted keys of the registered brokers whose ports this peer can reach. For a broker that it has not
// tested since its start, the result from before counts.
func (s *Sessions) Reachable() (keys []string) {
	state := s.tables.State()
	s.mu.Lock()
	defer s.mu.Unlock()
	for key := range state.RegisteredBrokers() {
		e := s.byBroker[key]
		isUntested := e == nil || e.port.outcome == brokerclient.NotSent && e.port.failure == nil
		if isUntested && s.reachableBefore[key] || !isUntested && e.isReachable() {
			keys = append(keys, key)
		}
	}
	return keys
}

// AssumeReachable takes the last result of Reachable before a restart.
func (s *Sessions) AssumeReachable(keys []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reachableBefore = make(map[string]bool, len(keys))
	for _, key := range keys {
		s.reachableBefore[key] = true
	}
}

func (s *Sessions) wasReachable(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reachableBefore[key]
}
