package simulator

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
)

// single returns a schedule with one fault at a time. The cluster recovers fully in between, so the tight limits of the
// guarantees apply, and so do the checks that ExpectSingleFaults enables.
func single(seed uint64) Schedule {
	q := &sequence{dice: &dice{Rand: rand.New(rand.NewPCG(seed, 4))}, at: allStarted}
	for q.Voters < 3 {
		q.layout()
	}
	q.Groups = append(q.Groups, Group{Slaves: 2}) // every peer has default brokers by which to judge the network
	q.add(0, ExpectSingleFaults())
	parts := []func(){q.failPeers, q.failBrokers, q.failFleet}
	for _, i := range q.Perm(len(parts)) {
		parts[i]()
	}
	s := Schedule{Seed: seed, Layout: q.Layout, Steps: q.steps}
	return s.withOldPeers(nil) // an upgrade would be a second fault
}

// Times in seconds.
const (
	allStarted   = 35
	pastFailover = 46  // a failed leader has a successor
	pastProbes   = 50  // probes have removed a silent broker
	pastTimeout  = 135 // its timeout has
)

// sequence builds a schedule in the order of time.
type sequence struct {
	*dice
	steps []Step
	at    float64 // when the next fault can begin
}

// add appends steps that begin together, and time to recover from them.
func (q *sequence) add(lasts float64, steps ...Step) {
	for _, step := range steps {
		q.steps = append(q.steps, step.At(q.at).For(lasts))
	}
	q.at += lasts + calmTime.Seconds() + q.seconds(5, 10)
}

// then appends steps that begin together, and lets the next ones follow after the given seconds.
func (q *sequence) then(seconds float64, steps ...Step) {
	for _, step := range steps {
		q.steps = append(q.steps, step.At(q.at))
	}
	q.at += seconds
}

// awaitIntervals extends the last pause until the peers have measured every broker's registration interval.
func (q *sequence) awaitIntervals() {
	longest := registerPeriod
	for _, g := range q.Groups {
		for _, s := range g.Settings {
			longest = max(longest, s.period())
		}
	}
	q.at += (learningTime(longest) - calmTime).Seconds()
}

func (q *sequence) failPeers() {
	for range 8 {
		lasts := q.seconds(1, 40)
		switch q.IntN(9) {
		case 0, 1, 2:
			q.add(pastFailover, FailLeader(pick(q.Rand, slices.Sorted(maps.Keys(leaderFaults)))))
		case 3, 4:
			q.add(lasts, FailFollower(pick(q.Rand, slices.Sorted(maps.Keys(hitFaults)))))
		case 5, 6:
			q.add(lasts, FailFollower(pick(q.Rand, []string{"cut", "cut input", "cut output", "narrow", "refuse"})))
		case 7: // the slow peer must not become the successor
			q.steps = append(q.steps, HandOver().At(q.at+20))
			q.add(30, SlowFollower())
		default:
			q.add(lasts, pick(q.Rand, [][]Step{{SlowDNS()}, {NoDNS()}, q.slowDisks(), q.slowDisks()})...)
			q.at += 10 // the last lookups
		}
	}
}

// slowDisks slows down storage that all peers share.
func (q *sequence) slowDisks() (steps []Step) {
	seconds := pick(q.Rand, []float64{0.1, 0.4, 1})
	for i := range q.Voters + q.Replicas {
		steps = append(steps, DiskSlow(peerName(i), seconds))
	}
	return steps
}

// failBrokers takes its brokers from different groups, so that none of them has just restarted.
func (q *sequence) failBrokers() {
	q.awaitIntervals()
	for _, i := range q.Perm(len(q.Groups))[:4] {
		broker := fmt.Sprint(groupName(i), pick(q.Rand, []int{0, 0, q.Groups[i].Slaves}))
		if q.oneIn(3) {
			q.add(10, pick(q.Rand, []Step{Crash(broker), Crash(broker), Stop(broker)}))
			continue
		}
		lasts := float64(pastProbes)
		if q.Groups[i].Firewalled {
			lasts = pastTimeout
		}
		if sharesHost := q.Groups[i].On != ""; sharesHost || q.oneIn(2) {
			q.silence(lasts, Hang(broker))
		} else {
			q.silence(lasts, PowerOff(broker))
		}
	}
}

// failFleet silences all brokers but one, which the peers must take for a network failure.
func (q *sequence) failFleet() {
	var steps []Step
	for i, g := range q.Groups {
		for id := range 1 + g.Slaves {
			steps = append(steps, Hang(fmt.Sprint(groupName(i), id)))
		}
	}
	q.awaitIntervals()
	q.silence(pick(q.Rand, []float64{pastProbes, pastTimeout}), steps[1:]...)
}

// silence is like add, but often changes the leader before the brokers' deadlines, which must not move them.
// Across regions, that would be a fault of its own, because guarantee 4 allows stale routes during a slow election.
func (q *sequence) silence(lasts float64, steps ...Step) {
	if q.oneIn(2) && q.hidesHostLoss() {
		q.steps = append(q.steps, HandOver().At(q.at+q.seconds(1, 4)))
	}
	q.add(lasts, steps...)
}
