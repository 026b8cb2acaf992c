package simulator

import (
	"math/rand/v2"
	"slices"
	"time"
)

// These steps revert volumes across a membership change, which SetBack does not.

// Grow starts the spare peers, and adds them as voters.
func Grow() Step {
	return step("Grow", func(w *world) func() {
		for _, p := range w.peers {
			if start := p.startSpare; start != nil {
				p.startSpare, p.isVoter = nil, true
				start()
				w.changeMembers(p.join)
			}
		}
		return nil
	})
}

// Revert kills a peer, and gives it the volume of its last Copy. If that is a former member's, the operator adds the
// peer again. No write may be lost, so the step does nothing unless the other voters form a healthy quorum, and the peer
// stays down until they have a leader. Otherwise, it could form a quorum with a voter that lags.
func Revert(name string) Step {
	return step("Revert", func(w *world) func() {
		p := w.peer(name)
		isNeededForQuorum := p.isVoter && len(w.voters()) < 3
		if p.copied == nil || w.faults > 0 || isNeededForQuorum {
			return nil
		}
		restart, began := p.halt(killed), time.Now()
		isFormerMember := identityIn(p.copied.dir).MemberID != identityIn(p.dir).MemberID
		p.revertVolume()
		w.countRevert(revertedAlone, p.copied)
		if p.copied.wasSingle {
			w.result.Reached[growthReverted]++
		}
		if isFormerMember {
			p.wasCurrent = time.Time{}
		}
		return func() {
			lags := func(other *peer) bool { return !other.wasCurrent.After(began.Add(callLimit)) }
			haveCaughtUp := w.await(recoveryTime, func() bool { return !slices.ContainsFunc(p.others(), lags) })
			w.expect(takesWrites, haveCaughtUp, "", "the other peers have no leader without %s", p)
			restart()
			w.spawn(p.readEagerly)
			if isFormerMember {
				w.changeMembers(p.join)
			}
		}
	}, name)
}

// readEagerly reads often at a peer that has just started. If it leads its old cluster, it may do so only briefly.
func (p *peer) readEagerly() {
	for range 30 {
		p.w.sleep(p.w.ctx, rushPause)
		p.readValue()
	}
}

// CopyAll takes snapshots of all volumes at one instant. It does nothing during a membership change.
func CopyAll() Step {
	return step("CopyAll", func(w *world) func() {
		if w.memberChanges == 0 {
			w.copiedAll = make(map[*peer]*volume)
			for _, p := range w.peers {
				w.copiedAll[p] = p.copyVolume()
			}
		}
		return nil
	})
}

// RevertAll kills all peers, and gives them the volumes of the last CopyAll. The members and their roles revert too.
func RevertAll() Step {
	return step("RevertAll", func(w *world) func() {
		if w.copiedAll == nil || w.faults > 0 {
			return nil
		}
		var restarts []func()
		for _, p := range w.peers {
			restarts = append(restarts, p.halt(killed))
			p.copied = w.copiedAll[p]
			p.revertVolume()
			p.isVoter = p.copied.wasVoter
			w.loseAfter(p.copied.moment)
		}
		w.countRevert(revertedTogether, w.peers[0].copied)
		return func() {
			for _, restart := range restarts {
				restart()
			}
		}
	})
}

// countRevert counts a rare path if the members have changed since a copy.
func (w *world) countRevert(path string, copied *volume) {
	if w.membersChanged.After(copied.at) {
		w.result.Reached[path]++
	}
}

// reverted returns a schedule that reverts volumes across each kind of membership change. Most begin with a single
// server that grows to three, and then gets its old volume.
func reverted(seed uint64) Schedule {
	q := &sequence{dice: &dice{Rand: rand.New(rand.NewPCG(seed, 10))}, at: denseStart}
	q.Layout = Layout{Voters: 1, Spares: 2, Sites: 3, Groups: []Group{{}, {}}}
	q.RoundTripMS, q.SnapshotBytes = pick(q.Rand, []int{0, 2, 30, 80}), pick(q.Rand, []int64{0, 8_000})
	if q.oneIn(4) {
		q.Voters, q.Spares, q.Replicas = pick(q.Rand, []int{3, 5}), 0, q.IntN(2)
	} else {
		q.revertAcross(Grow(), Copy("n0"), Revert("n0"), "n0")
	}
	anyPeer := func() string { return peerName(q.IntN(q.size())) }
	for _, revertsAll := range []bool{false, q.oneIn(2), true} {
		changed := anyPeer()
		change := pick(q.Rand, []Step{Replace(changed), Rejoin(changed, 0), ChangeRole(changed)})
		if p := pick(q.Rand, []string{changed, anyPeer()}); revertsAll {
			q.revertAcross(change, CopyAll(), RevertAll(), p)
		} else {
			q.revertAcross(change, Copy(p), Revert(p), p)
		}
	}
	return Schedule{Seed: seed, Layout: q.Layout, Steps: q.steps}
}

// revertAcross changes the members and the routes between a snapshot and its revert. Any peer may lead by then.
func (q *sequence) revertAcross(change, snapshot, revert Step, affected string) {
	q.then(1, snapshot)
	q.then(q.seconds(8, 20), change)
	q.then(5, ExpectMembers(), ExpectWrites(peerName(q.IntN(q.size()))), CreateTopic(q.group()))
	down := q.seconds(1, 40)
	q.then(down+q.seconds(5, 15), revert.For(down))
	q.then(5, ExpectMembers(), ExpectWrites(affected))
}
