package liveness

import (
	"context"
	"maps"
	"slices"
	"time"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/nameserver/reginterval"
	"namesrv/internal/util/wait"
)

// While a member is unreachable, an orphan is a broker that no other member has heard from since. It may know only that
// member, so the leader keeps it for as long as it responds to probes. A removed orphan cannot register again, which is
// why it gets much longer to respond than a broker that is merely overdue.

const (
	orphanPoll     = time.Second      // pause between two rounds
	verifyInterval = 10 * time.Second // between two probes of an orphan, unless it has a short timeout
	orphanTimeout  = 40 * time.Second // from an orphan's last sign of life until failed probes remove it

	// confirmAfter is how long probes must keep failing, so that the first one after an outage removes nobody.
	confirmAfter = 5 * time.Second

	missingTrips = 8   // round trips without a Raft heartbeat after which a member may be unreachable
	maxVerified  = 128 // brokers at the same time, which leaves connections for other probes
)

// orphanTracker keeps the orphans during one term of the leader. Only one goroutine uses it.
type orphanTracker struct {
	*Expirer
	members   Members
	deadlines *Deadlines

	// activeUntil is one registration interval after a member was last unreachable, so that its brokers can reconnect.
	activeUntil time.Duration
	// sparedUntil is orphanTimeout after the probes of most brokers were last failing, so that all of them can recover.
	sparedUntil time.Duration
	checks      map[string]*orphanCheck

	reachable      []string      // the members that responded to the last query, sorted
	reachableSince time.Duration // when that list last changed
}

// orphanCheck schedules the checks of one broker, which may or may not be an orphan.
type orphanCheck struct {
	next         time.Duration
	failingSince time.Duration // 0 unless the last probe has failed
}

// keepOrphans runs until ctx ends. It sends nothing while all members are reachable.
func (e *Expirer) keepOrphans(ctx context.Context, members Members, deadlines *Deadlines) {
	t := &orphanTracker{Expirer: e, members: members, deadlines: deadlines, checks: make(map[string]*orphanCheck)}
	for wait.Sleep(ctx, orphanPoll) {
		if !t.isActive() && !slices.ContainsFunc(members.MemberIDs(), t.missesHeartbeats) {
			clear(t.checks)
			t.reachable = nil
			continue
		}
		for part := range slices.Chunk(t.findOrphans(ctx, t.due()), maxVerified) {
			t.verify(ctx, peerrpc.Only(members, t.reachable), part)
		}
	}
}

func (t *orphanTracker) isActive() bool { return t.clock.Now() < t.activeUntil }

func (t *orphanTracker) missesHeartbeats(member string) bool {
	since := time.Now().Add(-missingTrips * t.members.RoundTrip())
	return member != t.members.MemberID() && !t.members.HasRespondedSince(member, since)
}

// due returns the brokers to check now, and schedules their next check.
func (t *orphanTracker) due() (keys []string) {
	tables, now := t.tables.State(), t.clock.Now()
	maps.DeleteFunc(t.checks, func(key string, _ *orphanCheck) bool { return tables.RegisteredByKey(key) == nil })
	for key, registered := range tables.RegisteredBrokers() {
		if t.checks[key] == nil {
			t.checks[key] = new(orphanCheck)
		}
		if c := t.checks[key]; now >= c.next || c.failingSince != 0 {
			c.next = now + min(verifyInterval, TimeoutOf(registered.TimeoutMillis)/3)
			keys = append(keys, key)
		}
	}
	return keys
}

// findOrphans returns the orphans among some brokers, and records which members respond. A member that misses Raft
// heartbeats can still respond through another one.
func (t *orphanTracker) findOrphans(ctx context.Context, keys []string) (orphans []string) {
	if len(keys) == 0 {
		return nil
	}
	queried := t.clock.Now()
	brief, cancel := context.WithTimeout(ctx, briefWait(t.members))
	defer cancel()
	responses := peerrpc.AboutBrokers(t.members, keys, func(member string, part []string) ([]*peerpb.LivenessResponse_Broker, error) {
		if t.missesHeartbeats(member) {
			return queryMember(brief, t.members, member, &peerpb.LivenessQuery{Brokers: part})
		}
		return queryMember(ctx, t.members, member, &peerpb.LivenessQuery{Brokers: part})
	})
	if len(responses) < len(t.members.MemberIDs()) {
		t.activeUntil = t.clock.Now() + reginterval.MaxWait
	}
	if reachable := slices.Sorted(maps.Keys(responses)); !slices.Equal(reachable, t.reachable) {
		t.reachable, t.reachableSince = reachable, t.clock.Now()
	}
	for i, seen := range combine(ctx, responses, len(keys)) {
		isSeen := seen.Connected && seen.Ago < reginterval.MaxWait
		outlastedLoss := seen.Seen && queried-seen.Ago > t.reachableSince // so no missing member explains its silence
		if t.isActive() && !isSeen && !outlastedLoss && !seen.Denied {
			orphans = append(orphans, keys[i])
		} else {
			t.checks[keys[i]].failingSince = 0
		}
	}
	return orphans
}

// verify has some members probe orphans, and extends or ends their registrations.
func (t *orphanTracker) verify(ctx context.Context, members peerrpc.Members, keys []string) {
	responses := peerrpc.AboutBrokers(members, keys, func(member string, part []string) ([]*peerpb.LivenessResponse_Broker, error) {
		return queryMember(ctx, members, member, &peerpb.LivenessQuery{Brokers: part, Verify: true})
	})
	now := t.clock.Now()
	if t.areMostFailing() {
		t.sparedUntil = now + orphanTimeout
	}
	for i, seen := range combine(ctx, responses, len(keys)) {
		switch c := t.checks[keys[i]]; {
		case seen.liveness() == brokerclient.Alive:
			c.failingSince = 0
			t.deadlines.keepOrphan(keys[i])
		case seen.liveness() == brokerclient.Unknown:
			c.next = now
		case !seen.Verified: // probes may never have been able to reach it, so its timeout decides
			c.failingSince = 0
		case c.failingSince == 0:
			c.failingSince = now
		case now < t.sparedUntil && !seen.ProvenGone: // its timeout decides
		case now-c.failingSince >= confirmAfter && t.deadlines.expireOrphan(keys[i], seen):
			t.scanSoon()
		}
	}
}

// areMostFailing reports whether the failed probes suggest a network failure. Deadlines.Due cannot tell, because
// orphans become due one batch at a time.
func (t *orphanTracker) areMostFailing() bool {
	failing := 0
	for _, c := range t.checks {
		if c.failingSince != 0 {
			failing++
		}
	}
	return isMassFailure(failing, len(t.checks))
}

// keepOrphan gives an orphan that has responded to a probe a new timeout.
func (d *Deadlines) keepOrphan(key string) { d.update((*brokerDeadline).verifiedAt, key) }

// verifiedAt extends the deadline. A guessed one stays guessed, because a probe does not show that a broker registers.
func (b *brokerDeadline) verifiedAt(at time.Duration) {
	if !b.isUnseen {
		b.deadline, b.extended, b.isDeadOrphan = max(b.deadline, at+b.timeout), false, false
		b.keptUntil = max(b.keptUntil, at+orphanTimeout)
	}
}

// expireOrphan makes an orphan whose probes fail due for removal, unless it has recently shown a sign of life.
func (d *Deadlines) expireOrphan(key string, seen Observation) (isDue bool) {
	d.update(func(e *brokerDeadline, now time.Duration) {
		wasRenewed := !e.guessed && now-(e.deadline-e.timeout) < orphanTimeout
		hasTimedOut := seen.VerifiedAgo >= orphanTimeout && now >= e.keptUntil && !wasRenewed && !e.extended
		isDue = hasTimedOut || seen.ProvenGone
		e.isDeadOrphan = isDue
	}, key)
	return isDue
}
