package simulator

import (
	"maps"
	"slices"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// This file records what has really happened. Most times say when something was last so, and are zero if it never was.

// sampleTime is the time between two looks at the world. There is also one before and after each step.
const sampleTime = 500 * time.Millisecond

// truth is what is known about the cluster.
type truth struct {
	faults         int       // faults of peers, disks and the network that have not ended
	faulty         time.Time // there was such a fault
	faultsBegun    int       // number of such faults so far
	memberChanges  int       // changes of the members that are under way
	membersChanged time.Time // one was
	otherFaults    time.Time // there was a fault besides these changes

	hostLoss hostLoss // the last one

	hasSingleFaults   bool // see ExpectSingleFaults
	expectedElections int  // since the start

	hasLevelRisen bool // a peer has reported a level above oldLevel

	withoutDNS int       // faults of the resolver that have not ended
	lostDNS    time.Time // when the first of them began

	majority      []*peer // voters that run, have working disks and reach each other; nil if they are too few
	majoritySince time.Time
	shaken        time.Time // any peer has begun or ceased to be healthy, so that the leader may have changed

	occupants  map[string]*brokerRun // the last process at each address
	vanishings []time.Time           // when brokers ended without closing their connections

	written, stored int       // the KV counter as it was last sent, and as it was last acknowledged or read
	lostUpTo        int       // values of the counter up to this one may have been lost
	setBack         time.Time // a volume was set back, or the cluster was recovered
	tablesLost      time.Time // the same, or a backup was restored
	backup          *backup
	restores        int       // of a backup that are under way; any response may then come from the backup
	failingSince    time.Time // since when no write has succeeded
	hasFailedPeer   bool      // server.Run has returned an error

	lostVotes []lostVotes       // one for each restored volume
	copiedAll map[*peer]*volume // see CopyAll
}

// peerTruth is what is known about a peer.
type peerTruth struct {
	forgotten  time.Time // a proxy forgot its connections
	paused     time.Time
	detached   time.Time // it did not run, or did not reach all running voters, or there was no healthy majority
	diskFailed time.Time // its disk took no writes
	wasCurrent time.Time // it gave a response as linearizable, since it got its disk
	wasEmpty   time.Time // it had not done that yet
	hadStored  int       // the KV counter at least, at that answer
	leftAt     time.Time // a broker sent it an unregistration
}

// groupTruth is what is known about a broker group.
type groupTruth struct {
	epoch     int         // the newest one that a peer has named
	masters   map[int]int // the master of each epoch
	acked     logEnd      // the newest message that a master has acknowledged after replicating it
	survives  int         // offset of recorded messages that one disk has kept while another was emptied
	strangers []int       // IDs of the members that have none of the group's messages
	stepDown  stepDown
	changed   time.Time // a broker started, ended or got another role
	lostEpoch int       // epochs up to this one may have been lost with a volume
	isAhead   bool      // no peer has named the newest epoch since then
	wasAhead  time.Time
	couldTell bool // the master of that epoch has since reached a majority for calmTime
	// restless: a name server could take the next registration for a new one, which ends a wipe as with Apache's server
	restless time.Time

	wiped, drained fact
	deleted        map[string]*fact // by topic
	lastDeletion   time.Time
	reset          reset
}

// brokerTruth is what is known about one process of a broker.
type brokerTruth struct {
	started     time.Time // or resumed
	forgotten   time.Time
	listings    map[*peer]*listing
	knownTo     map[*peerRun]bool   // the peer has received its registration, or has listed it while it ran
	renewed     map[*peer]time.Time // it sent a heartbeat or a registration
	unreached   map[*peer]time.Time // it hung, or the running peer had no link to it
	lastReached time.Time           // some peer had a link to it
	orphaned    time.Time           // that was so for a voter that could lead
	accepted    time.Time           // it sent a registration in the newest epoch that a majority confirmed
	unsettled   time.Time           // a registration had no response

	ended     time.Time // or began to hang; zero while it runs
	hasMoved  bool      // its old host resets the connections that it had
	how       ending
	wasBusy   bool                   // it waited for a response at that time
	replayers []*peer                // isolated peers that may have been replaying its registration to the leader
	goodbyes  map[*peerRun]time.Time // when peers have acknowledged its unregistration
	dismissed time.Time              // when a peer that was not isolated did
	missed    time.Time              // when a linearizable answer first lacked it after its end
	previous  *brokerRun
}

// listing is a registration for which an Apache server in the peer's place would list the broker: it was answered, its
// connection is open, and the broker's timeout has not passed.
type listing struct {
	rocketmq.Registration
	reply
	topics map[string]time.Time // when each was answered
	since  time.Time            // when the whole table was

	hasMissedAJoin bool // the peer was isolated, and may not have known the leader as a member
}

// fact is something that administrators turn on and off.
type fact struct {
	is      bool
	unsure  bool // a change may or may not have taken effect
	pending bool
	changed time.Time
	lost    time.Time // a volume was set back to before the change
}

// change sends a request, which reports whether it has certainly taken effect.
func (f *fact) change(to bool, request func() bool) {
	f.pending = true
	if began := time.Now(); request() && f.lost.Before(began) {
		f.is, f.unsure = to, false
	} else if f.is != to {
		f.unsure = true
	}
	f.pending, f.changed = false, time.Now()
}

// surely reports whether the fact has certainly had a value since the given time.
func (f *fact) surely(value bool, since time.Time) bool {
	return f != nil && f.is == value && !f.unsure && !f.pending && f.changed.Before(since)
}

// fault counts a fault until the result is called, which also calls heal.
func (w *world) fault(heal func()) func() {
	w.faults++
	w.faultsBegun++
	w.faulty, w.shaken = time.Now(), time.Now()
	return func() {
		w.faults--
		w.faulty, w.shaken = time.Now(), time.Now()
		heal()
	}
}

func (w *world) watch() {
	for w.observe(); w.sleep(w.ctx, sampleTime); {
		w.observe()
	}
}

func (w *world) observe() {
	now := time.Now()
	if w.faults > 0 || now.Equal(w.began) {
		w.faulty = now
	}
	if w.faults > w.memberChanges || w.memberChanges == 0 || now.Equal(w.began) {
		w.otherFaults = now
	}
	if w.memberChanges > 0 {
		w.membersChanged = now
	}
	for _, g := range w.groups {
		w.observeLMQ(g)
		if g.isAhead {
			g.wasAhead = now
			if m, since := g.master(), now.Add(-calmTime); m != nil && latest(w.setBack, w.shaken, m.started).Before(since) && m.reachesMajority(since) {
				g.couldTell = true
			}
		}
	}
	voters := w.voters()
	if !w.isHealthyMajority(w.majority, len(voters)) {
		w.majority, w.majoritySince = w.findMajority(voters), now
	}
	var leaders []*peer // those that could lead
	for _, p := range w.peers {
		reached := count(voters, func(v *peer) bool { return w.linked(p, v) })
		if p.isVoter && 2*count(voters, p.canDial) > len(voters) || w.memberChanges > 0 {
			leaders = append(leaders, p)
		}
		if w.majority == nil || reached < count(voters, (*peer).isActive) || slices.ContainsFunc(w.peers, (*peer).isForgotten) {
			p.detached = now
		}
		if p.run != nil && !p.isActive() {
			p.paused, p.detached = now, now
		}
		if p.wasCurrent.IsZero() {
			p.wasEmpty = now
		}
		if d := p.disk.Load(); d != nil && (d.err != nil || d.delay >= 10*time.Second) {
			p.diskFailed = now
		}
	}
	for _, b := range w.brokers {
		b.run.observe(leaders)
		b.run.observeOrphan()
	}
}

func (w *world) voters() []*peer {
	return slices.DeleteFunc(slices.Clone(w.peers), func(p *peer) bool { return !p.isVoter })
}

func (w *world) linked(a, b *peer) bool { return a.canDial(b) && b.canDial(a) }

// canDial reports whether a peer can connect to another one. That is all a leader needs.
func (p *peer) canDial(to *peer) bool {
	isOpen := p.w.net.Linked(p.host, to.host) && p.w.net.Admits(p.host, to.host, peerPort)
	return p.isActive() && to.isActive() && isOpen && (p == to || p.knowsNames())
}

// knowsNames reports whether a running peer can resolve names, or has had the time for it as a member.
func (p *peer) knowsNames() bool {
	return p.w.withoutDNS == 0 || latest(p.run.began, p.wasEmpty).Before(p.w.lostDNS.Add(-15*time.Second))
}

func (p *peer) isForgotten() bool { return time.Since(p.forgotten) < 2*sampleTime }

func (w *world) isHealthyMajority(some []*peer, voters int) bool {
	return w.memberChanges == 0 && 2*len(some) > voters && !slices.ContainsFunc(some, func(p *peer) bool {
		return !p.isVoter || p.disk.Load() != nil || p.isForgotten() || count(some, func(other *peer) bool { return w.linked(p, other) }) < len(some)
	})
}

func (w *world) findMajority(voters []*peer) []*peer {
	for set := 1<<len(voters) - 1; set > 0; set-- {
		var some []*peer
		for i, p := range voters {
			if set>>i&1 == 1 {
				some = append(some, p)
			}
		}
		if w.isHealthyMajority(some, len(voters)) {
			return some
		}
	}
	return nil
}

func count[T any](list []T, matches func(T) bool) (n int) {
	for _, x := range list {
		if matches(x) {
			n++
		}
	}
	return n
}

func (r *brokerRun) observe(leaders []*peer) {
	now, g, isKnown := time.Now(), r.group, false
	for _, p := range r.w.peers {
		if p.run != nil && (r.resumed != nil || !p.isActive() || !r.w.net.Linked(p.host, r.host)) {
			if r.unreached[p] = now; slices.Contains(leaders, p) {
				r.orphaned = now
			}
		} else if p.run != nil {
			r.lastReached = now
		}
	}
	maps.DeleteFunc(r.listings, func(_ *peer, l *listing) bool { return !l.holds(r) })
	for _, l := range r.listings {
		isKnown = isKnown || l.isOK() && !l.isIsolated() && l.Counter == g.version && l.Epoch == g.epoch && r.lastUnreached().Before(l.queried)
	}
	if !isKnown || !r.isAlive() {
		g.restless = now
		g.wiped.unsure = g.wiped.unsure || g.wiped.is
	}
}

func (r *brokerRun) lastUnreached() (last time.Time) {
	for _, t := range r.unreached {
		last = latest(last, t)
	}
	return last
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// holds reports whether Apache's server would still list the broker. Queries on its connection do not renew a listing.
// The timeout counts from when a renewal was sent, so it ends earlier than Apache's by the network delay.
func (l *listing) holds(b *brokerRun) bool {
	atPeer, timeout := l.over.Other(), b.group.timeout()
	renewed := b.renewed[l.from]
	if b.group.Mode == Plain {
		renewed = l.queried
	}
	return atPeer.IsEstablished() && atPeer.Silence() < timeout-sampleTime && time.Since(renewed) < timeout
}

// masterEpoch returns the last epoch for which a broker was elected, or 0.
func (b *broker) masterEpoch() (last int) {
	for epoch, id := range b.group.masters {
		if id == b.id {
			last = max(last, epoch)
		}
	}
	return last
}

// isRegistering reports whether a registration may still be on its way to the log.
func (b *broker) isRegistering() bool {
	return len(b.run.registering) > 0 || time.Since(b.run.unsettled) < 2*time.Minute
}

func (r *brokerRun) begin(previous *brokerRun) {
	r.listings, r.unreached, r.goodbyes = make(map[*peer]*listing), make(map[*peer]time.Time), make(map[*peerRun]time.Time)
	r.renewed, r.knownTo = make(map[*peer]time.Time), make(map[*peerRun]bool)
	r.previous, r.group.changed = previous, time.Now()
}

func (r *brokerRun) booted() {
	r.started, r.group.changed = time.Now(), time.Now()
	r.ended, r.missed, r.w.occupants[r.addr] = time.Time{}, time.Time{}, r
}

func (r *brokerRun) dies(how ending) {
	if !r.ended.IsZero() {
		return
	}
	r.ended, r.how, r.group.changed = time.Now(), how, time.Now()
	if how == vanished {
		r.w.vanishings = append(r.w.vanishings, r.ended)
	}
	for _, c := range r.conns {
		r.wasBusy = r.wasBusy || len(c.calls) > 0
	}
	r.replayers = nil
	for _, l := range r.listings {
		hasJustRejoined := time.Since(l.from.detached) > sampleTime && time.Since(l.from.detached) < recoveryTime
		isBeingReplayed := l.isOK() && l.isIsolated() && (time.Since(l.since) < passOnTime || hasJustRejoined)
		if isBeingReplayed {
			r.replayers = append(r.replayers, l.from)
		}
	}
}

func (r *brokerRun) registered(reg rocketmq.Registration, response reply) {
	r.note("registers version %d as %d at %s: %s", reg.Counter, reg.ID, response.from, response)
	if response.Frame == nil {
		if response.over != nil {
			r.unsettled = time.Now()
		}
		return
	}
	if response.queried.Before(r.w.tablesLost) {
		return // a restore may have undone it
	}
	r.knownTo[response.from.run] = true
	l := &listing{Registration: reg, reply: response, topics: make(map[string]time.Time), since: time.Now()}
	for _, topic := range reg.Topics {
		l.topics[topic] = l.since
	}
	l.hasMissedAJoin = response.isIsolated() && slices.ContainsFunc(response.from.others(), func(p *peer) bool {
		return p.wasEmpty.After(response.from.wasCurrent)
	})
	r.listings[response.from] = l
	g := r.group
	if reg.Epoch == g.epoch && response.isOK() && !response.isIsolated() {
		r.accepted = latest(r.accepted, response.queried)
	}
	if reg.ID == 0 && reg.Epoch < g.epoch && response.isOK() && !response.isIsolated() {
		r.w.spawn(func() { r.w.checkStaleMaster(r, response.from) })
	}
	if reg.ID != 0 || reg.Epoch != g.epoch || !response.isOK() || g.wiped.pending {
		return
	}
	// As with Apache's server, a wipe ends when a master registers after its unregistration.
	if r.previous != nil && r.previous.role == 0 && r.previous.ended.After(latest(g.wiped.changed, r.w.setBack)) && (g.wiped.is || g.wiped.unsure) {
		if _, isWitness := r.previous.goodbyes[response.from.run]; !response.isIsolated() && (isWitness || !r.previous.dismissed.IsZero()) {
			g.wiped.change(false, func() bool { return true })
		}
	}
}

func (r *brokerRun) registeredTopic(topic string, response reply) {
	r.note("registers %s at %s: %s", topic, response.from, response)
	if response.Frame == nil {
		r.unsettled = time.Now()
	} else if l := r.listings[response.from]; l != nil {
		if l.topics[topic] = time.Now(); !response.isOK() || response.isIsolated() {
			l.reply.Frame, l.since = response.Frame, time.Now()
		}
	}
}

func (r *brokerRun) unregistered(response reply) {
	r.note("unregisters at %s: %s", response.from, response)
	if response.isOK() {
		if r.goodbyes[response.from.run] = time.Now(); !response.isIsolated() && r.dismissed.IsZero() {
			r.dismissed = time.Now()
		}
	}
}

// hasOtherGroup reports whether a peer hears a broker of another group without trouble.
func (w *world) hasOtherGroup(p *peer, g *group) bool {
	return slices.ContainsFunc(w.brokers, func(b *broker) bool {
		l := b.run.listings[p]
		return b.group != g && b.isAlive() && l != nil && l.holds(b.run) && b.run.unreached[p].Before(l.queried)
	})
}

// mostRespond reports whether, at each peer of a dead broker, at least half of the brokers have been there all along.
func (w *world) mostRespond(dead *brokerRun) bool {
	return !slices.ContainsFunc(dead.group.knows, func(p *peer) bool {
		isThere := func(b *broker) bool { return slices.Contains(b.group.knows, p) }
		isSteady := func(b *broker) bool {
			return isThere(b) && b.isAlive() && b.run.started.Before(dead.ended.Add(-75*time.Second))
		}
		return 2*count(w.brokers, isSteady) < count(w.brokers, isThere)
	})
}

// reachesMajority reports whether a broker has been sending heartbeats to a healthy majority since the given time.
func (b *broker) reachesMajority(since time.Time) bool {
	return b.isAlive() && b.w.majoritySince.Before(since) && slices.ContainsFunc(b.w.majority, func(p *peer) bool {
		l := b.run.listings[p]
		return l != nil && l.over.Other().Silence() < 2*time.Second && latest(b.run.unreached[p], b.run.forgotten, p.forgotten).Before(since.Add(-forgetTime))
	})
}
