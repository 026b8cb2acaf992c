package simulator

import "time"

// An orphan is a broker whose only peer is down. The other peers keep it for as long as it responds to their probes.

const (
	adoptionTime   = 20 * time.Second // for a healthy majority to elect a leader and probe an orphan
	orphanDeadline = time.Minute      // from the death of an orphan until its removal
	probeInterval  = 10 * time.Second // between two probes of an orphan
	massFailure    = 10               // so many silent brokers can look like a network failure
)

// orphanTruth is what is known about a broker process as an orphan.
type orphanTruth struct {
	unprotected time.Time // it ran, but isProtectedOrphan was false
	adopted     time.Time // a linearizable response listed it after the peers had had the time to probe it
}

// isProtectedOrphan reports whether the only peer of a live broker is down, and all running peers can verify the broker.
func (r *brokerRun) isProtectedOrphan() bool {
	w, g := r.w, r.group
	isOrphan := g.Knows != "" && !g.knows[0].isActive() && w.memberChanges == 0
	isPartitioned := count(w.peers, func(p *peer) bool { return p.isActive() && !w.net.Linked(p.host, r.host) }) > 0
	return isOrphan && r.isAlive() && !isPartitioned && !g.Firewalled && !r.hidesItsRole() && r.epoch == g.epoch
}

// hidesItsRole reports whether a broker rejects probes, and is a master that DLedger could have replaced.
func (r *brokerRun) hidesItsRole() bool {
	g := r.group
	rejectsProbes := g.HasOldACL || g.ChecksKeys && !r.w.HasKey
	return rejectsProbes && r.role == 0 && g.Mode != Controlled && len(g.brokers) >= 3
}

func (r *brokerRun) observeOrphan() {
	if r.ended.IsZero() && (r.w.restores > 0 || !r.isProtectedOrphan()) {
		r.unprotected = time.Now()
	}
}

// protectedSince returns since when nothing has happened that may cost an orphan its routes.
func (r *brokerRun) protectedSince() time.Time { return latest(r.unprotected, r.started, r.w.setBack) }

// checkOrphan: an orphan stays in the routes, whatever happens to the other peers.
func (w *world) checkOrphan(r route, b *brokerRun) {
	if r.topic != sharedTopic || !r.isUpToDate() || !b.isProtectedOrphan() {
		return
	}
	id, isListed := r.ids[b.addr]
	if _, hasGroup := r.masters[b.group.name]; !hasGroup {
		isListed = false // the address can be listed under the name of its previous broker
	}
	since := b.protectedSince()
	if b.group.Mode == Controlled {
		since = latest(since, b.group.changed)
	}
	if b.adopted.After(since) {
		w.expect(listsLive, isListed, b.group.name, "%s lacks %s, which responds to probes while its peer is down", &r, b)
		if r.queried.Sub(since) > 2*time.Minute {
			w.result.Reached[orphanKept]++
		}
		return
	}
	hasItsRole := id == b.role || b.group.Mode != Controlled
	if isListed && hasItsRole && w.isSteadySince(r.queried.Add(-adoptionTime)) && r.queried.Sub(since) > adoptionTime {
		b.adopted = r.queried
	}
}

// isSteadySince reports whether there has been a healthy majority, and no fault has begun or ended.
func (w *world) isSteadySince(t time.Time) bool { return latest(w.majoritySince, w.shaken).Before(t) }

// checkDeadOrphan: an orphan that dies leaves within a minute, unless there is another fault. If most die
// together, they also time out together, and get a second timeout.
func (w *world) checkDeadOrphan(r route, b *brokerRun) {
	wasKept := b.adopted.After(b.protectedSince()) && w.isSteadySince(b.ended.Add(-adoptionTime))
	if !wasKept || !r.isUpToDate() || r.queried.Sub(b.ended) < orphanDeadline+w.latencyOf(b.group) {
		return
	}
	isSilent := func(other *broker) bool { return !other.isAlive() || other.run.unreached[r.from].After(b.ended) }
	_, isListed := r.ids[b.addr]
	secondTimeout := b.ended.Add(2*b.group.timeout() - probeInterval - verdictTime)
	switch {
	case count(w.brokers, isSilent) < massFailure:
		w.expect(dropsDead, !isListed, b.group.name, "%s lists %s, which died a minute ago while its peer was down", &r, b)
		w.result.Reached[orphanRemoved]++
	case b.endedWithMost() && time.Now().Before(secondTimeout):
		w.expect(awaitsSilent, isListed, b.group.name, "%s lacks %s, although most brokers are silent", &r, b)
	}
}
