package simulator

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"namesrv/server"
)

// refusalTime is how long a clone may run before it has found its original.
const refusalTime = 5 * time.Second

// staging begins the host name of a clone, which ends with that of its original.
const staging = "staging-"

// Clone copies the machine of a running peer to a new host, with addresses and a --join list of its own. A supervisor
// restarts the clone the given seconds after each exit, until the step ends. Every start must be refused, so the step is
// not a fault.
//
// It does nothing if the peer has been cloned before, or during a fault: a copy that cannot reach its original at first
// looks like a move to a new host.
func Clone(name string, retrySeconds float64) Step {
	return step("Clone", func(w *world) func() {
		original := w.peer(name)
		if original.hasClone || w.faults > 0 {
			return nil
		}
		original.hasClone = true
		clone := &peer{w: w, name: staging + name, isOld: original.isOld, dir: w.copyDir(original.dir)}
		clone.host = w.net.AddHost(clone.name, w.rng.IntN(w.Sites))
		ctx, cancel := context.WithCancel(w.ctx)
		w.spawn(func() {
			for clone.runAs(original); w.sleep(ctx, duration(retrySeconds)); {
				clone.runAs(original)
			}
		})
		return cancel
	}, name, retrySeconds)
}

// runAs runs a clone until it exits, which it must do soon, and with the true cause.
func (p *peer) runAs(original *peer) {
	w := p.w
	r, ctx := p.newRun()
	defer p.end(killed)
	w.spawn(func() {
		hasExited := !w.sleep(r.alive, refusalTime)
		w.expect(refusesClones, hasExited, original.name, "%s has taken the place of %s", p, original)
	})
	cfg := p.config(r)
	if cfg.NodeID = original.name; original.founds {
		w.setBootstrap(cfg, staging)
	}
	var err error
	w.unlocked(func() { err = server.Run(ctx, cfg) })
	w.hasFailedPeer = w.hasFailedPeer || err != nil
	cause := fmt.Sprint(err)
	w.timeline.add(p.name, "exits: "+cause)
	w.expect(refusesClones, strings.Contains(cause, "is a copy"), original.name, "%s has exited with: %s", p, cause)
	if original.run == nil {
		w.result.Reached[cloneRefusedAlone]++
	}
}

// cloned returns a schedule in which the clones of some or all peers keep retrying during a rolling restart.
func cloned(seed uint64) Schedule {
	q := &sequence{dice: &dice{Rand: rand.New(rand.NewPCG(seed, 11))}, at: denseStart + 2*refusalTime.Seconds()}
	q.Layout = Layout{Voters: pick(q.Rand, []int{1, 3, 3, 3, 5}), Replicas: q.IntN(4) / 3, Sites: 3, Groups: []Group{{}}}
	q.RoundTripMS = pick(q.Rand, []int{0, 2, 30, 80})
	for _, i := range q.Perm(q.size()) {
		end, down := pick(q.Rand, []func(string) Step{Stop, Stop, Crash, PowerOff}), q.seconds(1, 20)
		q.then(down+q.seconds(1, 10), end(peerName(i)).For(down))
	}
	originals := q.Perm(q.size())[:pick(q.Rand, []int{1, q.size(), q.size()})]
	q.then(5, ExpectMembers(), ExpectWrites(peerName(originals[0])))
	for _, i := range originals {
		at := denseStart + q.seconds(0.1, 3)
		q.steps = append(q.steps, Clone(peerName(i), q.seconds(1, 5)).At(at).For(q.at-at))
	}
	return Schedule{Seed: seed, Layout: q.Layout, Steps: q.steps}
}
