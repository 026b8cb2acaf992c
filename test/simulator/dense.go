package simulator

import (
	"maps"
	"math/rand/v2"
	"slices"
)

// denseStart and denseEnd are the seconds between which a dense schedule has faults. All brokers start before.
const denseStart, denseEnd = 40, 240

// dense returns a short schedule with few brokers, in which one hit follows another. Brokers fail and topics change
// meanwhile. There are no restores, so the clients' history needs no exception.
func dense(seed uint64) Schedule {
	d := &dice{Rand: rand.New(rand.NewPCG(seed, 3))}
	s := Schedule{Seed: seed, Layout: d.denseLayout()}
	for i := range s.Groups {
		for second := range 3 {
			s.Steps = append(s.Steps, CreateTopic(groupName(i)).At(float64(denseStart-3+second)))
		}
	}
	s.Steps = slices.Concat(s.Steps, d.hits(), d.brokerFaults())
	return s.withOldPeers(s.stepTimes())
}

func (d *dice) denseLayout() Layout {
	d.Layout = Layout{
		Voters: pick(d.Rand, []int{3, 3, 3, 3, 5}), Replicas: d.IntN(6) / 5,
		SnapshotBytes: pick(d.Rand, []int64{0, 8_000, 8_000}),
		Groups:        []Group{{Mode: Controlled, Slaves: 1}, {}, {Uses217: d.oneIn(2)}},
	}
	if d.oneIn(4) {
		d.Sites, d.RoundTripMS = 3, pick(d.Rand, []int{2, 10, 30})
	}
	if d.oneIn(3) {
		d.Groups[2].Knows = d.peer()
	}
	return d.Layout
}

// hits returns the faults of peers, each with the changes that meet it. Most last about as long as the peers' timeouts,
// and some long enough for brokers to register in between.
func (d *dice) hits() (steps []Step) {
	faults := slices.Sorted(maps.Keys(hitFaults))
	d.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	faults = append(faults[:pick(d.Rand, []int{2, 4, len(faults)})], "isolate", "sever") // every run has partitions
	for at := float64(denseStart); at < denseEnd; at += d.seconds(0.5, 4) {
		d.focus = d.IntN(len(d.Groups))
		lasts := pick(d.Rand, []float64{d.seconds(0.1, 3), d.seconds(1, 4), d.seconds(1, 4), d.seconds(4, 25)})
		fault, writes := pick(d.Rand, faults), 1+d.IntN(3)
		switch d.IntN(8) {
		case 0, 1, 2:
			steps = append(steps, Hit("leader", fault, writes, lasts).At(at))
		case 3:
			steps = append(steps, Hit("follower", fault, writes, lasts).At(at))
		case 4, 5:
			steps = append(steps, HitElection(fault, pick(d.Rand, faults), 1+d.IntN(6), lasts).At(at))
		default:
			steps, lasts = append(steps, d.leaderChange().At(at)), 2
		}
		steps = append(steps, d.changesDuring(at, lasts)...)
		at += lasts
	}
	return steps
}

func (d *dice) leaderChange() Step {
	group := d.group()
	return pick(d.Rand, []Step{
		TransferAndDrain(d.peer(), group), DeposeStalled(group), DeposePaused(group), DeposeInTransfer(group),
	})
}

// changesDuring returns what administrators do during a fault.
func (d *dice) changesDuring(at, lasts float64) (steps []Step) {
	changes := []func(group string) Step{CreateTopic, CreateTopic, DeleteTopic, DeleteTopic, ChangeQueues, Drain, Undrain}
	for range d.IntN(2 + int(lasts/2)) {
		steps = append(steps, pick(d.Rand, changes)(d.group()).At(at+lasts*d.Float64()))
	}
	return steps
}

// brokerFaults returns overlapping faults of brokers, mostly of those that need the controller.
func (d *dice) brokerFaults() (steps []Step) {
	d.focus = 0
	faults := []kind{
		on(Crash, d.broker), on(Crash, d.broker), on(Stop, d.broker), on(Hang, d.broker), on(Elect, d.group),
		one(func() Step { return Cut("a0", "a1") }), one(d.chore), one(d.chore),
	}
	for at := denseStart + d.seconds(1, 30); at < denseEnd; at += d.seconds(5, 40) {
		fault := pick(d.Rand, faults)()[0].At(at)
		if fault.length == 0 {
			fault = fault.For(d.seconds(3, 60))
		}
		steps = append(steps, fault)
	}
	return steps
}
