package simulator

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// The checks of guarantee 5, about groups in controller mode.

// checkOneMaster sees every response and notice that names a master.
func (w *world) checkOneMaster(g *group, e rocketmq.Elected) {
	w.expect(keepsMessages, !slices.Contains(g.strangers, e.Master), g.name, "%s has elected the stranger %d", g, e.Master)
	known := g.masters[e.Epoch]
	w.expect(oneMaster, known == 0 || known == e.Master || e.Epoch <= g.lostEpoch, g.name, "%s has the masters %d and %d in epoch %d", g, known, e.Master, e.Epoch)
	if g.masters[e.Epoch] = e.Master; e.Epoch > g.epoch {
		g.epoch, g.changed = e.Epoch, time.Now()
		w.observe()
	}
}

// checkElected: a group gets a live master if a broker that is in sync lives and reaches a majority.
func (w *world) checkElected(g *group, r reply) {
	if !r.isOK() {
		return
	}
	e, err := rocketmq.ElectedIn(r.Frame)
	if err != nil {
		w.broken(getsMaster, g.name, "the answer about %s cannot be read: %v", g, err)
	} else if e.Master != 0 {
		if g.isAhead && r.queried.After(w.setBack) && g.hasGoneBackTo(e.Epoch) {
			g.epoch = e.Epoch // exception: nobody could tell the peers of the election that was lost with a volume
		}
		g.isAhead = g.isAhead && (e.Epoch < g.epoch || r.queried.Before(w.setBack) || g.master() == nil || g.master().addr != e.Addr)
		w.checkOneMaster(g, e)
		w.checkSlavesInSync(g, e, r.queried)
	}
	since := r.queried.Add(-recoveryTime)
	canLead := func(b *broker) bool {
		hasLostMessages := b.log.end().isBefore(b.uncut) // exception: it waits for the broker that has them
		return slices.Contains(e.InSync, b.id) && b.reachesMajority(since) && !hasLostMessages
	}
	if latest(g.changed, w.shaken).Before(since) && slices.ContainsFunc(g.brokers, canLead) {
		master := w.occupants[e.Addr]
		works := master != nil && master.ended.IsZero() && master.lastReached.After(since)
		w.expect(getsMaster, works, g.name, "the master of %s is still %q", g, e.Addr)
	}
}

// checkInSync: a broker that becomes master has every acknowledged message. That includes those that the old master has
// acknowledged by stepping down, unless the peers have had reason to take it for dead.
func (w *world) checkInSync(r *brokerRun) {
	g := r.group
	if r.epoch < g.epoch || !w.setBack.IsZero() {
		return // it has been replaced already, or elections were lost with a volume
	}
	needed := g.acked
	if s := g.stepDown; s.by != nil && needed.isBefore(s.log) {
		if s.by.isAlive() && latest(s.by.started, s.by.orphaned, w.shaken).Before(s.at.Add(-heartbeatTimeout)) {
			needed = s.log
		}
	}
	end := r.log.end()
	w.expect(keepsMessages, !end.isBefore(needed), g.name, "%s is master with the log %v, but %v was acknowledged", r, end, needed)
	w.expect(keepsMessages, end.offset >= g.survives, g.name, "%s is master with the log %v, but another disk has %d", r, end, g.survives)
}

// checkNewEpoch: no master begins an epoch twice. That always makes its slaves copy again, but stops them only if they
// have no earlier epoch in common, so checkSlavesInSync alone would rarely notice.
func (w *world) checkNewEpoch(r *brokerRun) {
	isNew := r.log.end().epoch != r.epoch || r.epoch <= r.group.lostEpoch
	w.expect(keepsReplicating, isNew, r.group.name, "%s begins epoch %d again", r, r.epoch)
	if r.previous != nil && r.previous.role == 0 && r.group.masters[r.previous.epoch] == r.id && !r.isOnline {
		w.result.Reached[masterRestarted]++
	}
}

// resyncTime is how long a slave that knows its master needs to get into the sync state set.
const resyncTime = 10 * time.Second

// checkSlavesInSync: after the routes have recovered, every running slave gets back in sync.
func (w *world) checkSlavesInSync(g *group, record rocketmq.Elected, at time.Time) {
	master := g.master()
	if master == nil || !g.isSettled(at.Add(-resyncTime)) {
		return
	}
	if !w.setBack.IsZero() && master.syncEpoch > record.SyncEpoch {
		return // exception: the master's last report was lost with a volume, and it reports only changes
	}
	for _, b := range g.brokers {
		isInSync := slices.Contains(record.InSync, b.id) && b.log.end() == master.log.end()
		w.expect(keepsReplicating, isInSync || !b.isAlive(), g.name, "%s has the log %v, its master %v, and in sync are %v",
			b, b.log, master.log, record.InSync)
	}
}

// checkStaleMaster: a replaced master that registers as master does not displace the elected one.
func (w *world) checkStaleMaster(stale *brokerRun, p *peer) {
	g, master := stale.group, stale.group.master()
	if master == nil || w.hasLostItsPlace(master) {
		return // exception: there is no master in the routes to displace
	}
	response := p.client.call(p, rocketmq.RouteOf(sharedTopic))
	hasSuccessor := master == g.master() && master.addr != stale.addr
	if !response.isOK() || response.isIsolated() || !hasSuccessor || !w.setBack.IsZero() {
		return
	}
	r := route{response, sharedTopic, w.parseRoute(response.Body)}
	if _, isListed := r.ids[master.addr]; isListed {
		w.expect(oneMaster, r.masters[g.name] != stale.addr, g.name, "%s has the replaced master %s", &r, stale)
		w.result.Reached[staleMasterRejected]++
	}
}

// hasLostItsPlace reports whether a master was unlisted at its election or removed after it, and has not registered as
// master since.
func (w *world) hasLostItsPlace(master *brokerRun) bool {
	elected := fmt.Sprintf("new master elected: broker=%s ", master.group)
	removed := regexp.MustCompile(`broker removed: broker=` + master.group.name + ` id=(\d+) address=` + master.addr + ` `)
	registered := regexp.MustCompile(` ` + master.name + ` +registers version \d+ as (\d+) at \S+: ok$`)
	isBeforeElection := false
	counts := func(match []string) bool { return match != nil && (match[1] == "0" || isBeforeElection) }
	for _, line := range slices.Backward(w.timeline.all()) {
		switch {
		case counts(removed.FindStringSubmatch(line)):
			return true
		case counts(registered.FindStringSubmatch(line)):
			return false
		case strings.Contains(line, elected):
			isBeforeElection = true
		}
	}
	return false
}

// hasElectedSuccessor reports whether a leader has logged an election that replaces the master of an epoch. The group's
// epoch does not show that until a broker or a client has heard of it.
func (w *world) hasElectedSuccessor(master *brokerRun, epoch int) bool {
	const format = "%f %s namesrv.controller: new master elected: broker=%s master=%s id=%d epoch=%d"
	for _, line := range slices.Backward(w.timeline.all()) {
		var at float64
		var leader, group string
		var e rocketmq.Elected
		_, err := fmt.Sscanf(line, format, &at, &leader, &group, &e.Addr, &e.Master, &e.Epoch)
		if err == nil && group == master.group.name {
			return e.Epoch > epoch && e.Addr != master.addr && w.began.Add(duration(at)).After(w.setBack)
		}
	}
	return false
}

// canMove reports whether nothing stands in the way of a planned move to a slave.
func (g *group) canMove(to *broker) bool {
	master := g.master()
	isSteady := time.Since(g.changed) > calmTime && count(g.brokers, (*broker).isAlive) == len(g.brokers)
	return to.w.canCommand(g) && isSteady && master != nil && slices.Contains(master.inSync, to.id)
}
