package simulator

import (
	"fmt"
	"slices"
	"time"

	"namesrv/test/simulator/network"
)

// A leader that is merely partitioned steps down before the others elect a new one, so it has no chance to serve a
// stale read. The steps in this file make the two leaderships overlap. Each partitions the leader from the other peers,
// writes KV and the routes of a group through the new leader, and reads both at once at every peer.

// DeposeStalled deposes a leader whose disk hangs in a write. Raft cannot step down until the write returns.
func DeposeStalled(group string) Step {
	return depose("DeposeStalled", group, func(old, _ *peer) func() {
		old.startWrite()
		return DiskHangs(old.name).do(old.w)
	})
}

// DeposePaused deposes a leader that is paused in a write. It resumes with the reads waiting in its sockets.
func DeposePaused(group string) Step {
	return depose("DeposePaused", group, func(old, _ *peer) func() {
		old.startWrite()
		return Pause(old.name).do(old.w)
	})
}

// DeposeInTransfer partitions a leader while its chosen successor stores the new term. The election is then over
// before the old leader's timeout, and on a LAN also before its read lease expires.
func DeposeInTransfer(group string) Step {
	return depose("DeposeInTransfer", group, func(old, next *peer) func() {
		old.w.spawn(func() { old.w.postAt(old, "/v1/leader", fmt.Sprintf(`{"to":%q}`, next)) })
		next.awaitDiskWrite()
		return nil
	})
}

// leaderFault hits a leader just before it is partitioned. undo can be nil.
type leaderFault func(old, next *peer) (undo func())

// depose returns a step that does nothing unless there is a leader, and a healthy majority without it.
func depose(kind, group string, hit leaderFault) Step {
	return action(kind, func(w *world) {
		g := w.group(group)
		w.inTurn(g.admin, func() {
			w.inTurn(w.counterTurn, func() {
				if old, next := w.leaderAndSuccessor(); old != nil {
					w.replaceLeader(old, next, g, hit)
				}
			})
		})
	}, group)
}

func (w *world) leaderAndSuccessor() (leader, next *peer) {
	healthy := w.findMajority(w.voters()) // w.majority does not grow when a peer recovers
	if canSpareOne := 2*(len(healthy)-1) > len(w.voters()); !canSpareOne {
		return nil, nil
	}
	at := slices.IndexFunc(healthy, (*peer).isLeader)
	if at < 0 {
		return nil, nil
	}
	leader = healthy[at]
	return leader, pick(w.rng, slices.Delete(healthy, at, at+1))
}

func (w *world) replaceLeader(old, next *peer, g *group, hit leaderFault) {
	defer w.fault(func() {})()
	endRush := w.rush(w.peers...)
	if undo := hit(old, next); undo != nil {
		defer undo()
	}
	defer old.partition()()
	endRush()
	w.timeline.add("step", fmt.Sprintf("%s is partitioned from the other peers, and writes go to %s", old, next))
	w.observe()
	defer w.observe()
	if !next.writeAfterElection() {
		return
	}
	w.result.Reached[deposedLeaderRead]++
	for _, p := range w.peers {
		w.spawn(p.readValue)
	}
	next.toggleDrain(g)
	w.queryAtOnce(w.peers)
	w.sleep(w.ctx, 10*time.Millisecond) // the queries arrive
}

// partition drops the packets between this peer and the others.
func (p *peer) partition() (heal func()) {
	isPeer := make(map[*network.Host]bool)
	for _, other := range p.w.peers {
		isPeer[other.host] = true
	}
	host := p.host
	return p.w.net.Cut(func(from, to *network.Host) bool {
		return from == host && isPeer[to] || to == host && isPeer[from]
	})
}

// writeAfterElection retries a KV write for as long as an election can take, and reports whether it succeeded.
func (p *peer) writeAfterElection() bool {
	const longestElection = 20 * time.Second // with the WAN profile
	began := time.Now()
	for pause := 10 * time.Millisecond; !p.writeValue(); pause = min(2*pause, time.Second/2) {
		if time.Since(began) > longestElection || !p.w.sleep(p.w.ctx, pause) {
			return false
		}
	}
	return true
}

// startWrite sends a write that nobody reads, and returns when the peer begins to store it.
func (p *peer) startWrite() {
	p.w.spawn(func() { p.put("deposed", p.name, time.Since(p.w.began).String()) })
	p.awaitDiskWrite()
}

// awaitDiskWrite returns when the peer begins its next disk write, or after a timeout.
func (p *peer) awaitDiskWrite() {
	p.w.unlocked(func() {
		select {
		case <-p.writing:
		case <-time.After(callLimit):
		}
	})
}
