package simulator

import (
	"fmt"
	"math/rand/v2"

	"namesrv/internal/util/hostport"
)

// Misadvertise restarts a peer with a wrong --peer-advertise, and restarts it with its own at the end. The address is
// HOST or HOST:PORT.
func Misadvertise(peer, address string) Step {
	return step("Misadvertise", func(w *world) func() {
		p := w.peer(peer)
		advertise := func(addr hostport.Addr) {
			restart := p.halt(killed)
			p.advertises = addr
			restart()
		}
		wrong, err := hostport.ParseWithDefault(address, peerPort)
		must(err)
		advertise(wrong)
		return w.fault(func() { advertise(hostport.Addr{}) })
	}, peer, address)
}

// misadvertised returns a schedule in which voters advertise a shared address, swapped ones, and nobody's, in any order.
func misadvertised(seed uint64) Schedule {
	q := &sequence{dice: &dice{Rand: rand.New(rand.NewPCG(seed, 9))}, at: denseStart}
	q.Layout = Layout{Voters: pick(q.Rand, []int{3, 3, 3, 5}), Sites: 3, Groups: []Group{{}}}
	q.RoundTripMS = pick(q.Rand, []int{2, 30, 80, 150})
	slips := []func(){q.shareAddress, q.swapAddresses, q.mistypeAddress}
	for _, i := range q.Perm(len(slips)) {
		slips[i]()
	}
	return Schedule{Seed: seed, Layout: q.Layout, Steps: q.steps}
}

// shareAddress lasts longest, because two candidates with one address rarely meet in one term.
func (q *sequence) shareAddress() {
	order := q.Perm(q.Voters)
	var slips []Step
	for _, i := range order[1 : 2+q.IntN(q.Voters-1)] {
		slips = append(slips, Misadvertise(peerName(i), peerName(order[0])))
	}
	q.electDuring(100, peerName(order[1]), slips...)
}

func (q *sequence) swapAddresses() {
	order := q.Perm(q.Voters)
	a, b := peerName(order[0]), peerName(order[1])
	q.electDuring(20, a, Misadvertise(a, b), Misadvertise(b, a))
}

func (q *sequence) mistypeAddress() {
	p := q.peer()
	unknownHost, otherPort, hostWithoutPeer := p+"x", fmt.Sprint(p, ":", peerPort+100), "a0"
	q.electDuring(20, p, Misadvertise(p, pick(q.Rand, []string{unknownHost, otherPort, hostWithoutPeer})))
}

// electDuring lets slips last through some seconds of faults, and makes an affected peer the leader before and after it
// undoes them. Outages are frequent, because they make several voters candidates at once.
func (q *sequence) electDuring(seconds float64, affected string, slips ...Step) {
	began := q.at
	faults := []kind{one(Outage), one(Outage), q.onMost(Pause), q.onMost(Crash), on(Isolate, q.peer)}
	for q.at += 5; q.at < began+seconds; q.at += q.seconds(2, 5) {
		lasts := q.seconds(1, 3)
		for _, fault := range pick(q.Rand, faults)() {
			q.steps = append(q.steps, fault.At(q.at).For(lasts))
		}
		q.at += lasts
	}
	q.then(10, ExpectWrites(affected))
	for _, slip := range slips {
		q.steps = append(q.steps, slip.At(began).For(q.at-began))
	}
	q.at++
	q.then(10, ExpectMembers(), ExpectWrites(affected))
}
