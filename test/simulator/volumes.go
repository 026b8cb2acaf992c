package simulator

import (
	"maps"
	"math"
	"net/http"
	"slices"
	"time"

	"namesrv/server"

	"github.com/hashicorp/go-hclog"
)

// These steps take the cluster back in time. They may lose what was written after the copy, and nothing else.

// moment is a time, with the KV counter that was acknowledged then.
type moment struct {
	at     time.Time
	stored int
}

func (w *world) now() moment { return moment{time.Now(), w.stored} }

// volume is a copy of a data directory.
type volume struct {
	dir       string
	wasVoter  bool
	wasSingle bool // the peer was the only voter
	moment
}

func (p *peer) copyVolume() *volume {
	return &volume{p.w.copyDir(p.dir), p.isVoter, p.isVoter && len(p.w.voters()) == 1, p.w.now()}
}

// revertVolume gives a killed peer the volume of its last Copy.
func (p *peer) revertVolume() {
	p.w.loseVotes(p.dir, p.copied.dir)
	p.dir = p.w.copyDir(p.copied.dir)
}

// Copy takes a snapshot of the volume of a peer.
func Copy(peer string) Step {
	return step("Copy", func(w *world) func() {
		p := w.peer(peer)
		p.copied = p.copyVolume()
		return nil
	}, peer)
}

// SetBack kills a peer, and gives it the volume of its last Copy. It does nothing if the members have changed since:
// Revert and RevertAll cover that.
func SetBack(peer string) Step {
	return step("SetBack", func(w *world) func() {
		p := w.peer(peer)
		if p.copied == nil || !w.membersChanged.Before(p.copied.at) {
			return nil
		}
		restart := p.halt(killed)
		p.revertVolume()
		w.loseAfter(p.copied.moment)
		return restart
	}, peer)
}

// Recover kills all peers, and makes a new cluster of one of them. At the end of the step, the others start with their old directories.
func Recover(peer string) Step {
	return step("Recover", func(w *world) func() {
		chosen := w.peer(peer)
		if w.faults > 0 || chosen.wasCurrent.IsZero() {
			return nil
		}
		var restarts []func()
		for _, p := range w.peers {
			if restart := p.halt(killed); p == chosen {
				defer restart()
			} else {
				restarts = append(restarts, restart)
			}
		}
		chosen.isVoter = true
		recoverDir(chosen.dir)
		w.loseAfter(moment{chosen.wasCurrent.Add(-callLimit), chosen.hadStored})
		w.memberChanges++
		return func() {
			w.memberChanges--
			for _, restart := range restarts {
				restart()
			}
		}
	}, peer)
}

// Backup runs "namesrv snapshot save".
func Backup() Step {
	return action("Backup", func(w *world) {
		began := w.now()
		if content, ok := w.someone().http(http.MethodGet, "/v1/snapshot", ""); ok && w.setBack.Before(began.at) {
			w.backup = &backup{string(content), began}
		}
	})
}

// backup is the result of the last Backup.
type backup struct {
	content string
	moment
}

// Restore runs "namesrv snapshot restore" with the last Backup, and repeats it until it succeeds.
func Restore() Step {
	return action("Restore", func(w *world) {
		b := w.backup
		if b == nil || w.faults > 0 {
			return
		}
		defer w.fault(func() {})()
		w.restores++
		w.loseTablesAfter(b.moment)
		w.lostUpTo = math.MaxInt    // the restore also replaces what is written until it commits
		w.sleep(w.ctx, 2*callLimit) // queries that are under way expect the present tables
		for isDone := false; !isDone && w.ctx.Err() == nil; w.sleep(w.ctx, time.Second) {
			_, isDone = w.someone().http(http.MethodPut, "/v1/snapshot?force=true", b.content)
		}
		w.restores--
		w.loseTablesAfter(b.moment)
	})
}

// recoverDir runs "namesrv recover --yes" with a binary that supports every level of the simulation.
func recoverDir(dir string) {
	_, err := server.Recovery{DataDir: dir, KnownLevel: newLevel, Logger: hclog.NewNullLogger()}.Run()
	must(err)
}

// loseAfter makes everything uncertain that has happened after a moment.
func (w *world) loseAfter(m moment) {
	w.setBack = time.Now()
	for _, g := range w.groups {
		if g.couldTell = false; g.Mode == Controlled && !g.changed.Before(m.at) {
			g.lostEpoch, g.isAhead = g.epoch+1, true // a switchover may have used the next one
		}
	}
	w.loseTablesAfter(m)
}

// loseTablesAfter is like loseAfter, but keeps the elections, as the restore of a backup does.
func (w *world) loseTablesAfter(m moment) {
	w.tablesLost = time.Now()
	w.stored, w.lostUpTo = min(w.stored, m.stored), w.written
	for _, g := range w.groups {
		g.reset.ended = time.Time{} // the restored tables may have the old routes again
		for _, f := range append(slices.Collect(maps.Values(g.deleted)), &g.wiped, &g.drained) {
			if f.pending || !f.changed.Before(m.at) {
				f.unsure, f.lost = true, time.Now()
			}
		}
	}
	for _, r := range w.occupants {
		clear(r.listings)
		wasRemovedLater := r.missed.After(m.at) // an outage can delay that beyond any deadline
		if r.ended.IsZero() || wasRemovedLater || !r.ended.Before(m.at.Add(-longestDeadline)) {
			r.dismissed, r.missed, r.wasBusy = time.Time{}, time.Time{}, !r.ended.IsZero()
			clear(r.goodbyes)
		}
	}
}

// isRestoring reports whether a voter has given no current answer since a restore. Its log may then contradict the others.
func (w *world) isRestoring() bool {
	return slices.ContainsFunc(w.voters(), func(p *peer) bool { return p.wasCurrent.Before(w.setBack) })
}

// hasGoneBackTo reports whether a broker is master in an earlier epoch, no running broker is master in a later one,
// and the later master has not had the time to tell the peers.
func (g *group) hasGoneBackTo(epoch int) bool {
	leads := func(b *broker) bool { return b.isAlive() && b.run.role == 0 && b.run.epoch == epoch }
	knowsMore := func(b *broker) bool { return b.run.ended.IsZero() && b.run.role == 0 && b.run.epoch > epoch }
	return epoch < g.epoch && !g.couldTell && slices.ContainsFunc(g.brokers, leads) && !slices.ContainsFunc(g.brokers, knowsMore)
}

// replaceRetired does what the last message of a retired peer says.
func (p *peer) replaceRetired() {
	restart := p.halt(killed)
	p.w.timeline.add("admin", "moves the directory of "+p.name+" aside")
	p.empty()
	restart()
	p.w.changeMembers(p.join)
}
