package simulator

import (
	"maps"
	"slices"
	"time"
)

// The checks of when a dead broker leaves the routes: neither later nor earlier than docs/reference/dead-brokers.md says.

const (
	probedSilence = 38 * time.Second // the shortest silence after which probes remove a broker
	scanTime      = 7 * time.Second  // from the end of a timeout until the removal
	witnessTime   = 65 * time.Second // the longest silence before a peer pings other brokers as witnesses
)

// learningTime is how long the peers need to measure a registration interval.
func learningTime(period time.Duration) time.Duration { return 2*period + 15*time.Second }

// endedInCalm reports whether the peers knew a broker's interval when it ended, and no other fault has disturbed them.
func (r *brokerRun) endedInCalm() bool {
	learning := r.ended.Add(-learningTime(registerPeriod + r.group.extraPeriod()))
	return latest(r.w.faulty, r.started).Before(learning) && !r.wasBusy
}

// endedWithMost reports whether so many brokers fell silent at the same time that the leader may double their timeouts.
func (r *brokerRun) endedWithMost() bool {
	silent := count(r.w.brokers, func(b *broker) bool { return b.run.how == vanished && b.run.ended.Equal(r.ended) })
	return silent >= massFailure && 2*silent > len(r.w.brokers)
}

// mayBeResetAsWitness reports whether a peer may have pinged a dead broker because of another one, and lost its
// connection. The broker then keeps its timeout, because a live one behind a proxy would look the same.
func (r *brokerRun) mayBeResetAsWitness() bool {
	isNear := func(ended time.Time) bool { return ended.Sub(r.ended).Abs() < witnessTime }
	return r.hasMoved && count(r.w.vanishings, isNear) > 1 // one of them is its own
}

// keepsOrderedQueues reports whether a broker is a hung master with a FIFO topic, which keeps its full timeout. In
// controller mode, a successor can take over its queues instead.
func (r *brokerRun) keepsOrderedQueues() bool {
	isHung := r.resumed != nil
	return isHung && r.role == 0 && r.group.HasFIFO && r.epoch == r.group.epoch
}

// mayBeReplayedTo reports whether another peer's journal may add a broker to the log after its unregistration. A peer
// that has just rejoined then lists it, and still marks its responses as stale until its own journal is empty.
func (r *brokerRun) mayBeReplayedTo(p *peer) bool {
	return !r.dismissed.IsZero() && slices.ContainsFunc(r.replayers, func(other *peer) bool { return other != p })
}

// hasYetToLeaveAJournal reports whether a stopping broker, which unregisters at one peer after another, is still connected
// to a peer that has journaled its registration. That peer considers it alive, and replays the registration if it rejoins.
func (r *brokerRun) hasYetToLeaveAJournal() bool {
	for p, l := range r.listings {
		isJournaled, isInformed := l.isOK() && l.isIsolated(), !r.goodbyes[p.run].IsZero()
		if r.how == stopped && isJournaled && !isInformed {
			return true
		}
	}
	return false
}

// checkPatience: a silent broker may only be pausing, so it keeps its routes until its time is up.
func (w *world) checkPatience(r route, b *brokerRun) {
	g := b.group
	mayBeReplaced := b != b.run || g.Mode == Controlled
	if !w.hasSingleFaults || b.how != vanished || !b.endedInCalm() || mayBeReplaced {
		return
	}
	patience := g.timeout()
	isProbed, looksLikeOutage := !g.Firewalled || g.On != "", count(w.brokers, (*broker).isAlive) <= 1
	if isProbed && !looksLikeOutage && !b.keepsOrderedQueues() {
		patience = min(patience, probedSilence)
	}
	if silence := time.Since(b.renewed[g.knows[0]]); silence < patience {
		_, isListed := r.ids[b.addr]
		w.expect(awaitsSilent, isListed, g.name, "%s lacks %s, which has been silent for only %v", &r, b, silence)
	}
}

// checkDead: dead and stopped brokers leave in the time that docs/reference/dead-brokers.md gives, and do not return.
func (w *world) checkDead(r route, b *brokerRun) {
	_, isListed := r.ids[b.addr]
	if deadline := w.deadline(r, b); !deadline.IsZero() && r.queried.After(deadline) {
		w.expect(dropsDead, !isListed, b.group.name, "%s lists %s, which ended %v ago", &r, b, time.Since(b.ended).Round(time.Second))
	}
	switch {
	case !r.isUpToDate():
	case b.wasBusy || len(b.replayers) > 0 || b.ended.Sub(b.unsettled) < 2*time.Minute: // exception: a registration may still be on its way
	case b.hasYetToLeaveAJournal(): // exception: likewise
	case b.missed.IsZero():
		if !isListed {
			b.missed = time.Now()
		}
	case r.queried.After(b.missed):
		w.expect(staysDead, !isListed, b.group.name, "%s lists %s again, which had left", &r, b)
	}
}

// deadline returns from when a response must lack a dead broker, or zero.
func (w *world) deadline(r route, b *brokerRun) time.Time {
	isCalm, timeout := b.endedInCalm(), b.group.timeout()+scanTime
	if b.endedWithMost() {
		timeout *= 2
	}
	switch {
	case !r.isUpToDate() && !w.hasOtherGroup(r.from, b.group):
		return time.Time{} // a peer that is isolated gives the stored route of a topic that would have none
	case !r.isUpToDate() && !b.wasBusy && b.knownTo[r.from.run] && !b.mayBeReplayedTo(r.from):
		return b.goodbyes[r.from.run]
	case !r.isUpToDate():
		return time.Time{}
	case !b.dismissed.IsZero() && !b.wasBusy && len(b.replayers) == 0:
		return b.dismissed
	case !b.dismissed.IsZero() && !b.wasBusy && w.canReplayEnd(b):
		return latest(slices.Collect(maps.Values(b.goodbyes))...).Add(passOnTime)
	case isCalm && b.how == killed:
		return b.ended.Add(2*time.Second + w.latencyOf(b.group))
	case isCalm && w.isRemovedByProbes(b):
		return b.ended.Add(40*time.Second + b.group.extraPeriod() + w.latencyOf(b.group))
	case isCalm:
		return b.ended.Add(timeout + w.latencyOf(b.group))
	}
	return latest(b.ended, w.shaken, w.majoritySince).Add(max(timeout, longestDeadline))
}

// isRemovedByProbes reports whether a silent broker must be removed before its timeout.
func (w *world) isRemovedByProbes(b *brokerRun) bool {
	return w.mostRespond(b) && !b.group.Firewalled && !b.mayBeResetAsWitness() && !b.keepsOrderedQueues()
}

// canReplayEnd reports whether the peers that were replaying a broker's registration know that it has stopped, and have
// been able to tell a healthy majority ever since.
func (w *world) canReplayEnd(b *brokerRun) bool {
	cannotTell := func(p *peer) bool { return b.goodbyes[p.run].IsZero() || p.detached.After(b.ended) }
	return w.shaken.Before(b.ended) && !slices.ContainsFunc(b.replayers, cannotTell)
}

// latencyOf is how much longer than on a LAN it takes to remove a broker: the peers probe it for twice its latency, and
// exchange a few messages. With the WAN profile, they probe a broker that they have not measured for 1.6 s.
func (w *world) latencyOf(g *group) time.Duration {
	extra := 10*w.roundTrip() + 2*g.delay()
	if w.hasWANVoter() {
		extra += 1200 * time.Millisecond
	}
	return extra
}

// checkStandIn: once the master of an acting group is removed, the group is read-only, and its slaves are notified.
func (w *world) checkStandIn(r route, master *brokerRun) {
	g := master.group
	isRemoved := master == g.brokers[0].run && !master.missed.IsZero() && r.queried.After(master.missed)
	isOnlyLoss := w.hasSingleFaults && master.endedInCalm() && count(g.brokers, (*broker).isAlive) == g.Slaves
	if g.Mode != Acting || !isRemoved || !isOnlyLoss {
		return
	}
	w.expect(getsStandIn, !r.writable[g.name], g.name, "%s is writable at %s, which has no master", &r, g)
	if w.NotifiesBrokers && w.canCommand(g) && time.Since(master.missed) > time.Second+w.latencyOf(g) {
		for _, slave := range g.brokers[1:] {
			isNotified := slave.run.minAddr == g.brokers[1].run.addr
			w.expect(getsStandIn, isNotified, g.name, "%s was not told that %s has the lowest ID", slave, g.brokers[1])
		}
	}
}
