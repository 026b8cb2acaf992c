package simulator

import (
	"math/rand/v2"
	"slices"
)

// stranded returns a schedule in which a large fleet loses its only peer, and then some or most of its brokers at once.
func stranded(seed uint64) Schedule {
	d := &dice{Rand: rand.New(rand.NewPCG(seed, 5)), Voters: 3}
	only, size := d.peer(), massFailure+2+d.IntN(4)
	d.Groups = slices.Repeat([]Group{{Knows: only}}, size)
	endPeer := pick(d.Rand, []func(string) Step{Crash, Stop, PowerOff, Pause})
	endBroker := pick(d.Rand, []func(string) Step{PowerOff, Hang})
	lost := d.seconds(40, 110)
	s := Schedule{Seed: seed, Layout: d.Layout, Steps: []Step{endPeer(only).At(lost)}}
	at := d.seconds(170, 260)
	for i := range pick(d.Rand, []int{massFailure - 1, massFailure, size}) {
		s.Steps = append(s.Steps, endBroker(groupName(i)+"0").At(at).For(onlyPeerDowntime))
	}
	s.Until = at + onlyPeerDowntime
	return s.withOldPeers([]float64{lost - 5, lost}) // a later election would restart the deadlines of the brokers
}
