package simulator

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
)

// reshuffled returns a schedule that mixes membership commands with faults over five peers. Each command is sent once,
// and may fail. When all faults have ended, one join per peer must bring all of them back.
func reshuffled(seed uint64) Schedule {
	d := &dice{Rand: rand.New(rand.NewPCG(seed, 6)), Voters: 5, Groups: []Group{{}}}
	if d.oneIn(3) {
		d.SnapshotBytes = 8_000
	}
	s := Schedule{Seed: seed, Layout: d.Layout}
	at, healed := 5.0, 0.0
	for i := range 6 + d.IntN(8) {
		steps := d.memberSteps()
		if i == 0 && d.oneIn(2) { // later, another fault usually keeps one of these commands from succeeding
			steps = d.abandonedJoin(d.peer())
		}
		for _, step := range steps {
			s.Steps = append(s.Steps, step.At(at+step.at.Seconds()))
			healed = max(healed, at+(step.at+step.length).Seconds())
		}
		at += d.seconds(0.5, 8)
	}
	s.Steps = append(s.Steps, Reshuffle().At(4).For(healed+1))
	return s.withOldPeers(s.stepTimes())
}

// memberSteps returns a few steps that belong together, with times that count from the first.
func (d *dice) memberSteps() []Step {
	p := d.peer()
	fault := pick(d.Rand, []func(string) Step{Crash, Crash, Pause})(p).For(d.seconds(3, 30))
	return pick(d.Rand, [][]Step{
		{Remove(p)},
		{Join(p, d.oneIn(3))},
		{Promote(p)},
		{Transfer(p)},
		{fault},
		{fault, Remove(p).At(1)},
		{fault, Remove(p).At(1), Remove(d.peer()).At(2), Remove(d.peer()).At(3), Remove(d.peer()).At(4)},
		{Remove(p), Join(p, d.oneIn(3)).At(d.seconds(0.5, 6)), fault.At(d.seconds(1, 8))},
		d.abandonedJoin(p),
	})
}

// abandonedJoin removes a peer whose join has stalled. The crash discards the log entries that are still in transit.
func (d *dice) abandonedJoin(p string) []Step {
	return []Step{Remove(p), StallJoin(p).At(4).For(d.seconds(4, 15)), Remove(p).At(5), Crash(p).At(6).For(1)}
}

// Reshuffle lets Remove, Join, StallJoin and Promote change the members freely. At its end, it joins each peer once, in
// random order, checks that all of them serve the acknowledged writes, and ends the run.
func Reshuffle() Step {
	return step("Reshuffle", func(w *world) func() {
		w.memberChanges++
		w.fault(func() {})
		return func() {
			defer w.end()
			w.await(time.Minute, func() bool { return w.memberChanges == 1 }) // all commands have returned
			for _, i := range w.rng.Perm(len(w.peers)) {
				w.peers[i].joinOnce(false)
			}
			for _, p := range w.peers {
				w.expect(obeysAdmins, w.await(recoveryTime, p.servesCounter), p.name, "%s has not stayed a member", p)
				p.awaitNewLevel()
			}
		}
	})
}

// memberCommand returns a step that does nothing outside Reshuffle, because the checks would not know who votes.
func memberCommand(kind, name string, do func(*peer), args ...any) Step {
	return action(kind, func(w *world) {
		if w.memberChanges > 0 {
			w.memberChanges++
			do(w.peer(name))
			w.memberChanges--
		}
	}, append([]any{name}, args...)...)
}

// Remove sends one request to remove a peer.
func Remove(name string) Step { return memberCommand("Remove", name, func(p *peer) { p.remove(name) }) }

// Promote sends one request to promote a peer.
func Promote(name string) Step {
	return memberCommand("Promote", name, func(p *peer) { p.w.post("/v1/members/"+name+"/promote", "") })
}

// Join sends one request to add a peer.
func Join(name string, asReplica bool) Step {
	return memberCommand("Join", name, func(p *peer) { p.requestJoin(p.w.someone(), asReplica, false) }, asReplica)
}

// StallJoin adds a peer that receives no large packets, and hence no log entries.
func StallJoin(name string) Step {
	return step("StallJoin", func(w *world) func() {
		heal := Narrow(name, "*").do(w)
		Join(name, false).do(w)
		return func() {
			heal()
			w.spawn(func() { w.someone().padLog() })
		}
	}, name)
}

// padLog writes log entries, so that a peer that catches up stays in the current configuration for a while.
func (p *peer) padLog() {
	const entries = 64
	for i := 0; i < entries && p.client.call(p, rocketmq.PutKV("filler", "key", fmt.Sprint(i))).isOK(); i++ {
	}
}

func (p *peer) requestJoin(at *peer, asReplica, replace bool) (text []byte, ok bool) {
	const request = `{"id":%q,"address":%q,"replica":%t,"replace":%t}`
	return at.post("/v1/members", fmt.Sprintf(request, p, p.peerAddr(), asReplica, replace))
}

// joinOnce runs "namesrv cluster join" at a working member, and checks that the peer then serves clients. Like the
// command, it repeats the request only while the peer may be restarting.
func (p *peer) joinOnce(replace bool) {
	w := p.w
	var at *peer
	hasQuorum := w.await(recoveryTime, func() bool { at = w.someone(); return at.servesCounter() })
	w.expect(takesWrites, hasQuorum, "", "no peer has a quorum")
	var text []byte
	var ok bool
	w.await(recoveryTime, func() bool {
		text, ok = p.requestJoin(at, false, replace)
		return !bytes.Contains(text, []byte(api.StillRemoved)) && !bytes.Contains(text, []byte(`"unreachable"`))
	})
	w.expect(obeysAdmins, ok, p.name, "%s cannot join: %s", p, text)
	isBack := w.await(recoveryTime, func() bool {
		var members []api.Member
		hasRole := func(m api.Member) bool { return m.ID == p.name && (m.Voter || m.Replica) }
		return p.servesCounter() && p.get("/v1/members", &members) && slices.ContainsFunc(members, hasRole)
	})
	w.expect(obeysAdmins, isBack, p.name, "one join has not brought %s back", p)
}

// servesCounter reports whether a peer responds to a linearizable read, and checks the value.
func (p *peer) servesCounter() bool {
	least := p.w.stored
	r := p.client.call(p, rocketmq.GetKV(cluster, "counter"))
	p.w.checkValue(least, r)
	return r.isOK() || r.Frame != nil && r.Code == rocketmq.QueryNotFound
}

// await reports whether a condition holds within a time.
func (w *world) await(limit time.Duration, holds func() bool) bool {
	for began := time.Now(); !holds(); {
		if time.Since(began) > limit || !w.sleep(w.ctx, sampleTime) {
			return false
		}
	}
	return true
}
