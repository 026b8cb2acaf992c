package simulator

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/simulator/network"
)

// hostLoss is the power failure of a peer's host in a cluster without other faults.
type hostLoss struct {
	victim *peer
	fault  int // the value of truth.faultsBegun until the next fault begins

	slowestQuery, slowestWrite time.Duration
}

// hidesHostLoss reports whether guarantee 7 applies to the loss of a host.
func (l Layout) hidesHostLoss() bool { return l.Voters >= 3 && !l.WAN && l.RoundTripMS <= 30 }

// expectUnnoticed must be called just before a host loses power.
func (w *world) expectUnnoticed(h *network.Host) {
	at := slices.IndexFunc(w.peers, func(p *peer) bool { return p.host == h })
	isCalm := w.faults == 0 && time.Since(w.faulty) > calmTime
	if at >= 0 && isCalm && w.hidesHostLoss() && len(w.voters()) >= 3 && !w.hasWANVoter() {
		w.hostLoss = hostLoss{victim: w.peers[at], fault: w.faultsBegun + 1}
		w.result.Reached[soleHostLoss]++
	}
}

func (w *world) isHostLossTheOnlyFault() bool {
	return w.faults == 1 && w.faultsBegun == w.hostLoss.fault
}

// checkHostLoss: while a lost host is the only fault, the other peers serve every route query, registration and KV
// request, and none of them is isolated.
func (p *process) checkHostLoss(request *rocketmq.Frame, r reply) {
	w, loss := p.w, &p.w.hostLoss
	hasSenderFailed := p.ctx.Err() != nil || p.hasHung || p.isImpatient
	if !w.isHostLossTheOnlyFault() || r.from == loss.victim || hasSenderFailed {
		return
	}
	switch took := time.Since(r.queried); request.Code {
	case rocketmq.CodeRoute:
		loss.slowestQuery = max(loss.slowestQuery, took)
	case rocketmq.CodePutKV:
		loss.slowestWrite = max(loss.slowestWrite, took)
	case rocketmq.CodeGetKV, rocketmq.CodeRegisterBroker, rocketmq.CodeRegisterTopic, rocketmq.CodeUnregister:
	default:
		return
	}
	w.expect(hidesHostLoss, r.isServed(), r.from.name, "request %d at %s: %s", request.Code, r.from, r)
}

// isServed reports whether a healthy cluster could have sent this response.
func (r reply) isServed() bool {
	if r.Frame == nil || r.isIsolated() {
		return false
	}
	return r.isOK() || r.Code == rocketmq.TopicNotExist || r.Code == rocketmq.QueryNotFound || r.Remark == remarkIncremental
}

// LoseHost powers off the host of the "leader" or of a "follower" for a few seconds, while the other peers are busy.
func LoseHost(role string) Step {
	return step("LoseHost", func(w *world) func() { w.loseHost(role); return nil }, role)
}

func (w *world) loseHost(role string) {
	victim, follower := w.leaderAndSuccessor()
	if role == "follower" {
		victim = follower
	}
	if victim == nil {
		return
	}
	logged := len(w.timeline.all())
	wait := w.loadAllBut(victim, 3*time.Second)
	w.sleep(w.ctx, w.upTo(300*time.Millisecond))
	w.settle()
	w.timeline.add("step", victim.name+" loses power")
	restart := PowerOff(victim.name).do(w)
	w.observe()
	wait()
	for _, line := range w.timeline.all()[logged:] {
		if strings.Contains(line, "this peer is alone") && w.isHostLossTheOnlyFault() {
			w.broken(hidesHostLoss, "", "%s", line)
		}
	}
	if w.ctx.Err() == nil {
		restart()
	}
}

// loadAllBut sends route queries, KV writes and changing registrations to the other peers for a while.
func (w *world) loadAllBut(victim *peer, length time.Duration) (wait func()) {
	var clients sync.WaitGroup
	until := time.Now().Add(length)
	repeat := func(maxPause time.Duration, request func()) {
		clients.Add(1)
		w.spawn(func() {
			defer clients.Done()
			for w.sleep(w.ctx, w.upTo(maxPause)) && time.Now().Before(until) {
				request()
			}
		})
	}
	for i, p := range w.peers {
		if p == victim {
			continue
		}
		b := rocketmq.Registration{Cluster: "load", Broker: "load-" + p.name, Addr: fmt.Sprintf("239.7.0.%d:10911", i+1),
			Topics: []string{"load", "load-more"}}
		repeat(60*time.Millisecond, func() { p.queryRoute(sharedTopic) })
		repeat(60*time.Millisecond, func() { p.put("load", p.name, time.Since(w.began).String()) })
		repeat(200*time.Millisecond, func() {
			p.client.call(p, b.Frame())
			p.client.call(p, b.Unregister())
		})
	}
	return func() { w.unlocked(clients.Wait) }
}
