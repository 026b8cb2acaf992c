package simulator

import (
	"math"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"time"
)

// An old peer runs today's code, but announces the feature level of the previous release. The run fails if it gets a
// command of a higher level, and also if it exits because its log or a snapshot has such a level.

const (
	oldLevel = 12 // fsm.MinLevel

	// newLevel is the level that the other peers announce in a schedule with old peers. If this release opens no level,
	// it is synthetic: the cluster rises to it, but its commands are those of oldLevel.
	newLevel = oldLevel + 1
)

// knownLevel returns the feature level that a peer announces in a schedule with old peers.
func (p *peer) knownLevel() uint32 {
	if p.isOld {
		return oldLevel
	}
	return newLevel
}

// Upgrade stops an old peer, and starts it with the new feature level at the end of the step.
func Upgrade(peer string) Step {
	return step("Upgrade", func(w *world) func() { return w.peer(peer).install(false) }, peer)
}

// RollBack undoes Upgrade. It does nothing once the last peer has been upgraded.
func RollBack(peer string) Step {
	return step("RollBack", func(w *world) func() {
		if !w.hasOldPeer() {
			return nil
		}
		return w.peer(peer).install(true)
	}, peer)
}

func (p *peer) install(isOld bool) (restart func()) {
	p.isOld = isOld
	return p.halt(stopped)
}

func (w *world) hasOldPeer() bool {
	return slices.ContainsFunc(w.peers, func(p *peer) bool { return p.isOld })
}

// failOnNewerCommand returns a function that runs without the lock of the world.
func (p *peer) failOnNewerCommand(r *peerRun) func(version uint32) {
	return func(version uint32) {
		p.w.spawn(func() {
			if p.run == r {
				p.w.broken(holdsLevel, p.name, "the old peer %s got a command of version %d", p, version)
			}
		})
	}
}

// watchLevel checks the feature level that a peer reports: it stays while any peer is old, even one that is down. In a
// calm cluster, it is the highest that all peers support.
func (p *peer) watchLevel() {
	const pause = 2 * time.Second
	w := p.w
	for w.sleep(w.ctx, pause) {
		level, ok := p.featureLevel()
		if !ok {
			continue
		}
		isCalm := time.Since(w.faulty) > calmTime
		switch {
		case w.hasOldPeer():
			isRight := level == oldLevel || level < oldLevel && !isCalm
			w.expect(holdsLevel, isRight, p.name, "%s reports level %d while a peer is at %d", p, level, oldLevel)
		case isCalm:
			w.expect(raisesLevel, level > oldLevel, p.name, "%s reports level %d, but all peers are upgraded", p, level)
		}
		if level > oldLevel && !w.hasLevelRisen {
			w.hasLevelRisen = true
			if w.faults > 0 {
				w.result.Reached[levelRoseInFault]++
			}
		}
	}
}

// awaitNewLevel checks that an upgrade is complete, for a schedule that ends before the cluster is calm.
func (p *peer) awaitNewLevel() {
	w := p.w
	if len(w.OldPeers) == 0 || w.hasOldPeer() {
		return
	}
	hasRisen := w.await(recoveryTime, func() bool {
		level, _ := p.featureLevel()
		return level > oldLevel
	})
	w.expect(raisesLevel, hasRisen, p.name, "%s has not reached the new level, but all peers are upgraded", p)
}

var levelMetric = regexp.MustCompile(`\nnamesrv_feature_level (\d+)`)

// featureLevel returns the cluster's level as far as a peer has applied the log.
func (p *peer) featureLevel() (level int, ok bool) {
	text, _ := p.httpWithin(callLimit, http.MethodGet, "/metrics?name[]=namesrv_feature_level", "")
	found := levelMetric.FindSubmatch(text)
	if found == nil {
		return 0, false
	}
	level, err := strconv.Atoi(string(found[1]))
	return level, err == nil
}

// withOldPeers lets two in five schedules begin with old peers. Most of those upgrade them around some of the given
// moments, in seconds. It has its own random stream, so the other steps of a seed do not depend on it.
//
// One voter holds the level back: it stays a member until its upgrade, which is the last one. A peer that was rolled
// back cannot do that, because the leader goes by its last handshake, which a fault can leave stale.
func (s Schedule) withOldPeers(moments []float64) Schedule {
	d := &dice{Rand: rand.New(rand.NewPCG(s.Seed, 8)), Layout: s.Layout}
	if d.IntN(5) >= 2 {
		return s
	}
	last := peerName(d.IntN(d.Voters))
	leaves := s.mayLeaveAt(last)
	moments = slices.DeleteFunc(moments, func(at float64) bool { return at+latestRestart >= leaves })
	upgrades := len(moments) > 0 && !d.oneIn(4)
	canMix := upgrades || math.IsInf(leaves, 1) // otherwise, the level could rise and lock the old peers out
	isMixed := canMix && d.oneIn(2)
	var others []string
	for i := range d.Voters + d.Replicas {
		if name := peerName(i); name != last {
			others = append(others, name)
		}
	}
	s.OldPeers = []string{last}
	for _, name := range others {
		if !isMixed || d.oneIn(2) {
			s.OldPeers = append(s.OldPeers, name)
		}
	}
	if upgrades {
		restarts := append(d.upgradesOf(others, s.OldPeers), Upgrade(last))
		s.Steps = slices.Concat(s.Steps, d.spread(restarts, moments))
	}
	return s
}

// upgradesOf upgrades the old ones among some peers in random order, and often rolls one back for a while.
func (d *dice) upgradesOf(peers, old []string) (steps []Step) {
	for _, i := range d.Perm(len(peers)) {
		if slices.Contains(old, peers[i]) {
			steps = append(steps, Upgrade(peers[i]))
		}
	}
	if len(peers) > 0 && d.oneIn(2) {
		name := pick(d.Rand, peers)
		steps = append(steps, RollBack(name), Upgrade(name))
	}
	return steps
}

// A restart begins within these seconds of its moment, so that a fault can meet the stop, the start or the new level.
const earliestRestart, latestRestart = -2, 1

// spread gives restarts their times, and keeps their order.
func (d *dice) spread(restarts []Step, moments []float64) []Step {
	times := make([]float64, len(restarts))
	for i := range times {
		times[i] = pick(d.Rand, moments) + earliestRestart + d.Float64()*(latestRestart-earliestRestart)
	}
	slices.Sort(times)
	for i, at := range times {
		restarts[i] = restarts[i].At(at).For(d.seconds(0.1, 3))
	}
	return restarts
}

// stepTimes returns the second at which each step begins.
func (s Schedule) stepTimes() (times []float64) {
	for _, step := range s.Steps {
		times = append(times, step.at.Seconds())
	}
	return times
}

// mayLeaveAt returns the second of the first step that can end a peer's membership, or infinity.
func (s Schedule) mayLeaveAt(peer string) float64 {
	first := math.Inf(1)
	for _, step := range s.Steps {
		removesIt := slices.Contains([]string{"Remove", "Rejoin", "Replace"}, step.kind) && step.args[0] == peer
		mayRetireAny := step.kind == "Recover" || step.kind == "SetBack"
		if removesIt || mayRetireAny {
			first = min(first, step.at.Seconds())
		}
	}
	return first
}
