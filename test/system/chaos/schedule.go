package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Targets of faults. When a fault begins, the command finds out which peer is the leader at that moment.
const (
	theLeader  = "the leader"
	aFollower  = "a follower"
	twoPeers   = "the leader and a follower"
	allPeers   = "all peers"
	bothOthers = "both followers"

	aReplica         = "a replica"
	bothReplicas     = "both replicas"
	leaderAndReplica = "the leader and a replica"
)

const (
	minDuration = 300 * time.Millisecond
	maxDuration = 6 * time.Second
	maxPause    = 3 * time.Second // longest pause between two faults; after a short pause, their effects overlap
)

// kind is a kind of fault, such as killing the leader.
type kind struct {
	name   string
	victim string
	links  bool // set if the fault needs a harness.Network, which can cut links
	weight int  // relative frequency: a fault with weight 6 is chosen twice as often as one with weight 3
}

var kinds = []kind{
	{"kill", theLeader, false, 6},
	{"kill", aFollower, false, 3},
	{"kill", twoPeers, false, 2},
	{"kill", bothOthers, false, 1},
	{"kill", allPeers, false, 1},
	{"stop", theLeader, false, 3},
	{"stop", aFollower, false, 1},
	{"pause", theLeader, false, 6},
	{"pause", aFollower, false, 3},
	{"pause", twoPeers, false, 2},
	{"pause", allPeers, false, 1},
	{"clock", theLeader, false, 1},
	{transferToDead, twoPeers, false, 3},
	{transferToPaused, twoPeers, false, 3},
	{pauseSender, twoPeers, false, 3},
	{pauseReceiver, twoPeers, false, 2},
	{"kill", aReplica, false, 2},
	{"kill", leaderAndReplica, false, 2},
	{"stop", aReplica, false, 1},
	{"pause", bothReplicas, false, 3},
	{pauseReceiver, leaderAndReplica, false, 1},
	{fillDisk, theLeader, false, 3},
	{fillDisk, aFollower, false, 1},
	{fillDisk, allPeers, false, 3},
	{fillDisk, aReplica, false, 1},
	{freezeDisk, theLeader, false, 3},
	{freezeDisk, bothOthers, false, 1},
	{freezeDisk, allPeers, false, 2},
	{freezeDisk, aReplica, false, 1},
	{"isolate", theLeader, true, 6},
	{"isolate", aFollower, true, 2},
	{"deafen", theLeader, true, 3},
	{"mute", theLeader, true, 3},
	{"deafen", aFollower, true, 2},
	{"mute", aFollower, true, 2},
	{"cut one link", theLeader, true, 3},
	{"isolate", aReplica, true, 2},
	{"deafen", aReplica, true, 1},
	{"mute", aReplica, true, 1},
	{leaveWithReplicas, theLeader, true, 3},
}

// outages are the faults that take the majority away for a long time.
var outages = []kind{
	{name: killMajority, victim: twoPeers},
	{name: killMajority, victim: bothOthers},
	{name: pauseMajority, victim: twoPeers},
}

// fault is one fault in a schedule, with its duration and the pause after it.
type fault struct {
	kind
	duration time.Duration
	rest     time.Duration // pause after the fault
}

func (f fault) String() string {
	return fmt.Sprintf("%s %s for %v, then pause for %v", f.name, f.victim, f.duration, f.rest)
}

// newSchedule returns a list of random faults. Together with the pauses between them, they take at least the time d.
// One of the outages is added for each minute. The same arguments always lead to the same faults.
func newSchedule(seed uint64, d time.Duration, links bool) []fault {
	rng := rand.New(rand.NewPCG(seed, 1))
	var choice []kind
	for _, k := range kinds {
		if links || !k.links {
			for range k.weight {
				choice = append(choice, k)
			}
		}
	}
	var out []fault
	for total := time.Duration(0); total < d; {
		f := fault{kind: choice[rng.IntN(len(choice))]}
		f.duration = (minDuration + randomDuration(rng, maxDuration-minDuration)).Round(time.Millisecond)
		if f.name == freezeDisk {
			f.duration += extraFreeze
		}
		f.rest = randomDuration(rng, maxPause).Round(time.Millisecond)
		total += f.duration + f.rest
		out = append(out, f)
	}
	for left := d; left > 0; left -= time.Minute {
		f := fault{kind: outages[rng.IntN(len(outages))]}
		f.duration = (extraOutage + randomDuration(rng, maxDuration)).Round(time.Millisecond)
		f.rest = randomDuration(rng, maxPause).Round(time.Millisecond)
		out = slices.Insert(out, rng.IntN(len(out)+1), f)
	}
	return out
}

func randomDuration(rng *rand.Rand, below time.Duration) time.Duration {
	return time.Duration(rng.Int64N(int64(below)))
}
