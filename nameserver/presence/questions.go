package presence

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// When the machine of a broker dies, or its process hangs, no connection ends. A peer therefore asks a broker that is overdue.
// Each question writes an error line to the broker's log, so nobody is asked while all brokers keep their rhythm.

// questionCode is a request that RocketMQ does not have. A broker answers "not supported" from its network thread.
const questionCode protocol.Code = 9876

const (
	overdueAfter = 3 * time.Second // time beyond its rhythm after which a broker is asked
	witnessAfter = 2 * time.Second // time without an answer after which the other brokers are asked, too
	muteAfter    = 5 * time.Second // time without an answer after which a broker counts as disconnected

	// enoughEvidence is how many brokers must have been heard or asked to judge the network. In a large fleet, that many register anyway.
	enoughEvidence = 8

	shortestGap   = time.Second // requests that follow each other more closely count as one
	questionCheck = time.Second // longest time between two looks at the brokers
)

// rhythm describes when a broker sends its requests.
type rhythm struct {
	first, last time.Duration    // times of the first and the last request that count; 0 before the first one
	gaps        [4]time.Duration // times between the last requests, the newest first
}

func (r *rhythm) add(now time.Duration) {
	switch {
	case r.first == 0:
		r.first, r.last = now, now
	case now-r.last >= shortestGap:
		copy(r.gaps[1:], r.gaps[:])
		r.gaps[0], r.last = now-r.last, now
	}
}

// patience returns the silence after which the broker is overdue, which is at least earliest. The result is 0 until this peer
// has heard the broker for that long: a program that has registered only once has no rhythm.
func (r *rhythm) patience(earliest time.Duration) time.Duration {
	if r.last-r.first < earliest {
		return 0
	}
	return max(earliest, slices.Max(r.gaps[:])+overdueAfter)
}

// question is a question to a broker, on each of its connections, that has no answer yet.
type question struct {
	sent  []remoting.Question
	asked time.Duration // when the broker was asked because it was overdue; 0 while it is only a witness
	stage stage

	isProbing bool // a probe over a new connection is still running
}

// stage says how far a question has come.
type stage int

const (
	asWitness stage = iota // another broker is overdue, and this one shows whether the network works
	overdue
	witnessed // the witnesses have been asked, and the broker is being probed
	spared    // the broker keeps its timeout: it has answered a probe, or most brokers are silent
	mute      // the broker counts as disconnected
)

func (e *session) isAt(s stage) bool { return e.question != nil && e.question.stage == s }

// watchSilence asks overdue brokers until ctx ends.
func (s *Sessions) watchSilence(ctx context.Context, logger hclog.Logger) {
	next := time.NewTimer(questionCheck)
	defer next.Stop()
	defer s.probes.Wait()
	defer s.tests.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-next.C:
		}
		wait, spared := s.checkSilence(ctx)
		if spared > 0 {
			logger.Warn("more than half of the brokers at this peer do not answer, which looks like a network failure: they keep their timeouts", "silent", spared)
		}
		next.Reset(wait)
	}
}

// checkSilence takes the next step for each broker that is overdue, and returns the time until the next step. It also
// returns how many brokers it has spared.
func (s *Sessions) checkSilence(ctx context.Context) (wait time.Duration, spared int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.clock.Now()
	for _, e := range s.byBroker {
		if e.question != nil && slices.ContainsFunc(e.question.sent, remoting.Question.IsAnswered) {
			e.isAlive(now)
		}
	}
	s.startTestsLocked(ctx, now)
	wait = questionCheck
	for _, e := range s.byBroker {
		if due, step := s.nextStepLocked(ctx, e); step != nil && due <= now {
			step(e, now)
		}
		if due, step := s.nextStepLocked(ctx, e); step != nil {
			wait = min(wait, due-now)
		}
	}
	spared, s.spared = s.spared, 0
	return wait, spared
}

// isAlive must be called for every sign of life of a broker.
func (e *session) isAlive(now time.Duration) {
	if e.isAt(mute) {
		e.ended = 0
	}
	e.alive, e.question = now, nil
}

// nextStepLocked returns what to do about a broker that stays silent, and when. step is nil if there is nothing to do.
func (s *Sessions) nextStepLocked(ctx context.Context, e *session) (due time.Duration, step func(*session, time.Duration)) {
	switch {
	case !e.isReachable(): // silence cannot be told from a dropped connection, so the timeout decides
	case e.isAt(overdue):
		return e.question.asked + witnessAfter, func(e *session, _ time.Duration) {
			s.askWitnessesLocked(e)
			s.probeOverdueLocked(ctx, e)
		}
	case e.isAt(witnessed) && !e.question.isProbing:
		return e.question.asked + muteAfter, s.judgeLocked
	case e.question == nil && len(e.conns) > 0, e.isAt(asWitness):
		if patience := s.patienceOf(e); patience > 0 && e.alive+patience < e.heard+TimeoutOf(0) { // later, the timeout decides
			return e.alive + patience, s.askOverdueLocked
		}
	}
	return 0, nil
}

// patienceOf returns the silence after which a broker is asked, or 0 if it is never asked.
func (s *Sessions) patienceOf(e *session) time.Duration {
	earliest := time.Duration(s.tables.State().Options().AskSilentBrokerAfterMillis) * time.Millisecond
	if earliest == 0 || e.hasOwnTimeout {
		return 0
	}
	return e.rhythm.patience(earliest)
}

func (s *Sessions) askLocked(e *session) { e.question = &question{sent: s.sendQuestionsLocked(e)} }

func (s *Sessions) sendQuestionsLocked(e *session) (sent []remoting.Question) {
	for _, c := range e.conns {
		sent = append(sent, c.Ask(questionCode))
	}
	s.Questions.Add(1)
	return sent
}

func (s *Sessions) askOverdueLocked(e *session, now time.Duration) {
	s.askLocked(e)
	e.question.asked, e.question.stage = now, overdue
}

// evidenceLocked returns the brokers that owe an answer, and counts those that were heard since an overdue one was asked.
func (s *Sessions) evidenceLocked(suspect *session) (silent []*session, heard int) {
	for _, e := range s.byBroker {
		switch {
		case e.question == nil && e.alive >= suspect.question.asked:
			heard++
		case e.question != nil && (!e.isAt(mute) || e.isGone()): // a mute broker that is not gone has moved to another peer
			silent = append(silent, e)
		}
	}
	return silent, heard
}

// askWitnessesLocked asks some brokers that have not been heard since an overdue one was asked. If the network has failed, they
// become overdue only one after another, and the first ones would be removed before this peer notices. A much slower rhythm
// suggests a program that is no broker.
func (s *Sessions) askWitnessesLocked(suspect *session) {
	suspect.question.stage = witnessed
	silent, heard := s.evidenceLocked(suspect)
	missing := enoughEvidence - len(silent) - heard
	for _, e := range s.byBroker { // the order is random
		if missing <= 0 {
			return
		}
		patience := s.patienceOf(e)
		if e.question == nil && len(e.conns) > 0 && e.alive < suspect.question.asked && patience > 0 && patience <= 2*s.patienceOf(suspect) {
			s.askLocked(e)
			missing--
		}
	}
}

// judgeLocked counts a broker that has not answered as disconnected, unless more than half of the brokers do not answer. All
// of these then keep their timeouts, also while the others return. A peer that is cut off may have lost a whole site, so one
// broker that answers is enough for it.
func (s *Sessions) judgeLocked(suspect *session, now time.Duration) {
	silent, heard := s.evidenceLocked(suspect)
	if len(silent) <= heard || heard > 0 && s.cutOff != 0 {
		suspect.question.stage = mute
		s.endLocked(suspect, now)
		return
	}
	for _, e := range silent {
		if !e.isAt(mute) {
			e.question.stage = spared
			s.spared++
		}
	}
}
