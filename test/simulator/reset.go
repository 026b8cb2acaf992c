package simulator

import (
	"slices"
	"time"
)

// People reset a test system by stopping everything and deleting a broker's store or container. Apache's server then
// forgets the old routes.

// reset is the last time that a group lost its store or its name while all peers were down.
type reset struct {
	ended     time.Time     // when the programs started again; zero if no check applies
	limit     time.Duration // after which the old routes of a renamed group must be gone
	lost      []string      // topics
	isRenamed bool
}

// LoseStore kills all peers and the master of a group, and deletes the master's store. It does nothing in controller mode, in
// which an operator must step in.
func LoseStore(name string) Step {
	return resetStep("LoseStore", name, func(w *world, g *group) (restart func()) {
		restart = g.brokers[0].halt(killed)
		g.reset = reset{lost: slices.Concat(g.reset.lost, g.topics[2:])}
		g.topics, g.version, g.queues = g.topics[:2:2], 0, 0
		g.store++
		return restart
	})
}

// Rename kills all peers and a group, and starts a broker with another name, at the same address or on a new host.
func Rename(name string, keepsAddress bool) Step {
	return resetStep("Rename", name, func(w *world, g *group) (restart func()) {
		old := g.brokers[0]
		g.reset = reset{limit: 75 * time.Second, isRenamed: true}
		wasProbed := w.faultsBegun == len(w.peers) && old.isAlive() && time.Since(old.run.started) > calmTime
		if g.Slaves == 0 && !g.Firewalled && wasProbed && !(keepsAddress && (g.HasOldACL || g.ChecksKeys && !w.HasKey)) {
			g.reset.limit = 45 * time.Second
		}
		for _, b := range g.brokers {
			b.halt(killed)
		}
		return func() {
			spec := g.Group
			spec.Slaves, spec.On = 0, ""
			next := w.addGroup(name+"r", spec).brokers[0]
			if mayBePoweredOff := old.halts > 1; keepsAddress && !mayBePoweredOff {
				next.host, next.port = old.host, old.port
			}
			next.start(bootTime)
		}
	}, keepsAddress)
}

func resetStep(kind, name string, change func(*world, *group) (restart func()), args ...any) Step {
	return step(kind, func(w *world) func() {
		g := w.group(name)
		if g.Mode == Controlled || g.reset.isRenamed {
			return nil
		}
		var restarts []func()
		for _, p := range w.peers {
			restarts = append(restarts, p.halt(killed))
		}
		restarts = append(restarts, change(w, g))
		return func() {
			for _, restart := range restarts {
				restart()
			}
			g.reset.ended = time.Now()
		}
	}, append([]any{name}, args...)...)
}

// checkReset: after a full restart, no route has a broker under its old name, or a topic that its master no longer has. Such a
// topic stays readable while the route has a dead slave, which cannot report that it lacks the topic too.
func (w *world) checkReset(r route, g *group) {
	since := latest(g.reset.ended, w.faulty, g.changed)
	if g.reset.ended.IsZero() || !r.isUpToDate() || r.queried.Before(since.Add(g.resetLimit()+w.latencyOf(g)+w.electionTime())) {
		return
	}
	isWritable, isListed := r.writable[g.name]
	switch {
	case g.reset.isRenamed:
		w.expect(dropsLost, !isListed, g.name, "%s has %s, which has another name now", &r, g)
	case g.master() != nil && slices.Contains(g.reset.lost, r.topic):
		hasDeadSlave := len(r.ids) > count(g.brokers, (*broker).isAlive)
		w.expect(dropsLost, !isListed || hasDeadSlave && !isWritable, g.name, "%s exists, but %s has lost the topic", &r, g)
	}
}

// resetLimit is how long the old routes may stay. Lost topics get two intervals, or three if the table has changed since.
func (g *group) resetLimit() time.Duration {
	if g.reset.isRenamed {
		return g.reset.limit
	}
	period := registerPeriod + g.extraPeriod()
	if g.version > 0 {
		return 3*period + 5*time.Second
	}
	return 2*period + 5*time.Second
}

// electionTime is how much longer than on a LAN it takes restarted peers to elect a leader.
func (w *world) electionTime() time.Duration {
	if w.hasWANVoter() {
		return 15 * time.Second
	}
	return 0
}
