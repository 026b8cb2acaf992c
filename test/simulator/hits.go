package simulator

import (
	"cmp"
	"slices"
	"time"
)

// A hit is a fault that finds its peer by role, and its moment by that peer's disk writes. Clients are busy just before
// it, and again around its end.

// hitFaults has the faults of a hit by their names. Each gets the victim and one other peer.
var hitFaults = map[string]func(victim, other string) Step{
	"crash":       func(victim, _ string) Step { return Crash(victim) },
	"stop":        func(victim, _ string) Step { return Stop(victim) },
	"power off":   func(victim, _ string) Step { return PowerOff(victim) },
	"pause":       func(victim, _ string) Step { return Pause(victim) },
	"disk hangs":  func(victim, _ string) Step { return DiskHangs(victim) },
	"disk lies":   func(victim, _ string) Step { return DiskLies(victim) },
	"disk full":   func(victim, _ string) Step { return DiskFull(victim) },
	"disk slow":   func(victim, _ string) Step { return DiskSlow(victim, 4) },
	"narrow all":  func(victim, _ string) Step { return Narrow(victim, "*") },
	"isolate":     func(victim, _ string) Step { return Isolate(victim) },
	"sever":       func(victim, _ string) Step { return Sever(victim) },
	"block all":   func(victim, _ string) Step { return Block("*", victim) },
	"block":       Block,
	"cut":         Cut,
	"refuse":      Refuse,
	"narrow":      Narrow,
	"cut output":  CutOneWay,
	"cut input":   func(victim, other string) Step { return CutOneWay(other, victim) },
	"cut outputs": func(victim, _ string) Step { return CutOneWay(victim, "*") },
}

// Hit applies a fault of hitFaults to the "leader" or a "follower" for some seconds. It begins just before or after the
// given one of the peer's next disk writes.
func Hit(role, fault string, writes int, seconds float64) Step {
	return action("Hit", func(w *world) {
		victim := w.lastLeader()
		if role == "follower" {
			victim = w.otherThan(victim)
		}
		w.startClients(20 * time.Millisecond)
		w.strike(victim, fault, writes, seconds)
	}, role, fault, writes, seconds)
}

// HitElection applies a fault to the leader, and a shorter one to a peer that takes part in the next election. The
// second fault begins at the given one of that peer's disk writes: its term, its vote, or the first entries.
func HitElection(first, second string, writes int, seconds float64) Step {
	return action("HitElection", func(w *world) {
		leader := w.lastLeader()
		w.startClients(20 * time.Millisecond)
		w.spawn(func() { w.strike(leader, first, 1, seconds) })
		w.sleep(w.ctx, w.upTo(10*time.Millisecond))
		w.strike(w.otherThan(leader), second, writes, seconds*w.rng.Float64()*w.rng.Float64())
	}, first, second, writes, seconds)
}

// strike returns when the fault has ended.
func (w *world) strike(victim *peer, fault string, writes int, seconds float64) {
	for range writes {
		victim.awaitDiskWrite()
	}
	w.sleep(w.ctx, w.upTo(3*diskWriteTime+w.roundTrip())) // before the write, before its response, or after both
	if w.settle(); w.ctx.Err() != nil {
		return
	}
	w.observe()
	undo := w.apply(hitFaults[fault](victim.name, w.otherThan(victim).name).For(seconds))
	w.observe()
	w.startClients(callLimit)

	const lead = 300 * time.Millisecond
	w.sleep(w.ctx, duration(seconds)-lead)
	w.startClients(callLimit)
	w.sleep(w.ctx, min(lead, duration(seconds)))
	if w.settle(); undo != nil && w.ctx.Err() == nil {
		w.observe()
		undo()
		w.observe()
	}
}

// lastLeader returns the peer that was elected last. It may have been deposed since.
func (w *world) lastLeader() *peer {
	return w.peer(cmp.Or(w.timeline.lastElection().winner, peerName(0)))
}

func (w *world) otherThan(p *peer) *peer { return pick(w.rng, p.others()) }

func (p *peer) others() []*peer {
	return slices.DeleteFunc(slices.Clone(p.w.peers), func(other *peer) bool { return other == p })
}
