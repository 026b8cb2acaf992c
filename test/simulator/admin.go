package simulator

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
)

// DeleteTopic deletes the oldest topic of CreateTopic like mqadmin: at the brokers, and then at a peer.
func DeleteTopic(name string) Step {
	return changeGroup("DeleteTopic", name, func(w *world, g *group) {
		const first = 2
		if g.master() == nil || len(g.topics) == first {
			return
		}
		topic := g.topics[first]
		g.topics, g.deleted[topic] = slices.Delete(g.topics, first, first+1), new(fact)
		g.version++
		w.observe()
		isRace := slices.ContainsFunc(g.brokers, (*broker).isRegistering)
		g.deleted[topic].change(true, func() bool {
			defer func() { g.lastDeletion = time.Now() }()
			return w.tell(rocketmq.CodeDeleteTopic, "topic", topic).isOK() && !isRace
		})
	})
}

// Wipe removes the write permission of a group with request 205.
func Wipe(name string) Step {
	return changeGroup("Wipe", name, func(w *world, g *group) {
		g.wiped.change(true, func() bool {
			response := w.tell(rocketmq.CodeWipeWrite, "brokerName", name)
			return response.isOK() && g.restless.Before(response.queried.Add(-sampleTime))
		})
	})
}

// AddWrite undoes Wipe with request 327.
func AddWrite(name string) Step {
	return changeGroup("AddWrite", name, func(w *world, g *group) {
		g.wiped.change(false, func() bool { return w.tell(rocketmq.CodeAddWrite, "brokerName", name).isOK() })
	})
}

// Drain runs "namesrv broker drain".
func Drain(name string) Step { return setDrained("Drain", name, true) }

// Undrain runs "namesrv broker undrain".
func Undrain(name string) Step { return setDrained("Undrain", name, false) }

func setDrained(verb, name string, drained bool) Step {
	return changeGroup(verb, name, func(w *world, g *group) { w.someone().setDrained(g, drained) })
}

// Elect moves the master of a group in controller mode to its first slave.
func Elect(name string) Step {
	return changeGroup("Elect", name, func(w *world, g *group) {
		at := slices.IndexFunc(g.brokers, func(b *broker) bool { return b.run.role != 0 })
		if g.Mode != Controlled || at < 0 {
			return
		}
		canMove, hasBeenCalm, began := g.canMove(g.brokers[at]), w.watchCalm(), time.Now()
		isMoved := w.post(fmt.Sprintf("/v1/replicas/%s/master/%d", name, g.brokers[at].id), "")
		isUntouched := func(b *broker) bool { return b.isAlive() && b.run.started.Before(began) }
		if canMove && hasBeenCalm(0) && count(g.brokers, isUntouched) == len(g.brokers) {
			w.expect(obeysAdmins, isMoved, name, "the master of %s was not moved", name)
		}
	})
}

func changeGroup(kind, name string, do func(*world, *group)) Step {
	return action(kind, func(w *world) {
		w.inTurn(w.group(name).admin, func() {
			if w.rng.IntN(3) > 0 {
				defer w.rush(w.peers...)()
			}
			do(w, w.group(name))
		})
	}, name)
}

// Transfer makes a peer the leader.
func Transfer(peer string) Step {
	return action("Transfer", func(w *world) {
		p, hasBeenCalm := w.peer(peer), w.watchCalm()
		defer w.fault(func() {})()
		isDone := w.post("/v1/leader", fmt.Sprintf(`{"to":%q}`, peer)) && p.becomesLeader()
		if p.isVoter && hasBeenCalm(1) {
			w.expect(obeysAdmins, isDone, peer, "%s has not become the leader", peer)
		}
	}, peer)
}

// becomesLeader reports whether a peer leads within a few seconds.
func (p *peer) becomesLeader() bool {
	for range 20 {
		if p.isLeader() {
			return true
		}
		p.w.sleep(p.w.ctx, 200*time.Millisecond)
	}
	return false
}

// isLeader reports whether a peer considers itself the leader.
func (p *peer) isLeader() bool {
	// Other metrics describe the real process, so the size of the response would vary between runs.
	text, _ := p.http(http.MethodGet, "/metrics?name[]=namesrv_raft_is_leader", "")
	return bytes.Contains(text, []byte("\nnamesrv_raft_is_leader 1"))
}

// watchCalm returns a function that reports whether there has been no fault from calmTime before this call, besides the
// given number that the caller has counted itself.
func (w *world) watchCalm() (hasBeenCalm func(own int) bool) {
	wasCalm, begun := w.faults == 0 && time.Since(w.faulty) > calmTime, w.faultsBegun
	return func(own int) bool { return wasCalm && w.faultsBegun == begun+own }
}

// TransferAndDrain makes a peer the leader while all peers have leases, and drains or undrains a group there at about the same time.
func TransferAndDrain(peer, name string) Step {
	return action("TransferAndDrain", func(w *world) {
		p, g := w.peer(peer), w.group(name)
		w.inTurn(g.admin, func() {
			defer w.fault(func() {})()
			defer w.rush(w.peers...)()
			w.spawn(func() { w.post("/v1/leader", fmt.Sprintf(`{"to":%q}`, peer)) })
			w.sleep(w.ctx, w.upTo(20*time.Millisecond))
			p.toggleDrain(g)
		})
	}, peer, name)
}

// toggleDrain changes a group's routes through this peer. The caller must have the group's admin turn.
func (p *peer) toggleDrain(g *group) { p.setDrained(g, !g.drained.surely(true, time.Now())) }

func (p *peer) setDrained(g *group, drained bool) {
	verb := map[bool]string{true: "drain", false: "undrain"}[drained]
	g.drained.change(drained, func() bool { return p.w.postAt(p, "/v1/brokers/"+g.name+"/"+verb, "") })
}

// ChangeRole promotes a replica, or demotes one of at least three voters.
func ChangeRole(peer string) Step {
	return action("ChangeRole", func(w *world) {
		p, verb := w.peer(peer), "promote"
		if p.isVoter {
			verb = "demote"
		}
		if w.memberChanges == 0 && (!p.isVoter || len(w.voters()) >= 3) {
			p.isVoter = !p.isVoter
			w.changeMembers(func() bool { return w.post("/v1/members/"+peer+"/"+verb, "") })
		}
	}, peer)
}

// Replace starts a peer with an empty disk, and lets it replace its former self, if a majority remains.
func Replace(peer string) Step {
	return step("Replace", func(w *world) func() {
		if p := w.peer(peer); w.memberChanges == 0 && (!p.isVoter || len(w.voters()) >= 3 && !w.isRestoring()) {
			restart := p.halt(killed)
			p.empty()
			restart()
			w.spawn(func() { w.changeMembers(p.join) })
		}
		return nil
	}, peer)
}

// join adds a peer to the cluster, and reports whether it has its role.
func (p *peer) join() bool {
	const request = `{"id":%q,"address":%q,"replace":true,"replica":%t}`
	at := p.w.someoneOf(p.others()) // it cannot add itself
	text, ok := at.post("/v1/members", fmt.Sprintf(request, p, p.peerAddr(), !p.isVoter))
	if bytes.Contains(text, []byte("add its replacement as a replica")) { // its promotion is still pending
		at.post("/v1/members", fmt.Sprintf(request, p, p.peerAddr(), true))
	}
	if !ok {
		return false
	}
	var members []api.Member
	isDone := func(m api.Member) bool { return m.ID == p.name && m.Reachable && m.Voter == p.isVoter }
	return p.get("/v1/members", &members) && slices.ContainsFunc(members, isDone) && p.put("joined", p.name, "yes").isOK()
}

// changeMembers repeats a change until it succeeds. Meanwhile, it is unknown who votes.
func (w *world) changeMembers(try func() bool) {
	w.memberChanges++
	w.observe()
	defer w.fault(func() { w.memberChanges-- })()
	for !try() && w.sleep(w.ctx, 3*time.Second) {
		w.checkMembersChange()
	}
}

// someone returns the peer that an administrator uses: one that has just given a current answer, if there is one.
func (w *world) someone() *peer { return w.someoneOf(w.peers) }

func (w *world) someoneOf(peers []*peer) *peer {
	working := slices.DeleteFunc(slices.Clone(peers), func(p *peer) bool { return time.Since(p.wasCurrent) > 2*queryPause })
	if len(working) == 0 {
		working = peers
	}
	return pick(w.rng, working)
}

// tell sends a request with one field to a peer.
func (w *world) tell(code int, name, value string) reply {
	p := w.someone()
	response := p.client.call(p, &rocketmq.Frame{Code: code, Fields: map[string]string{name: value}})
	w.timeline.add("admin", fmt.Sprintf("request %d for %s at %s: %s", code, value, p, response))
	return response
}

func (w *world) post(path, body string) bool { return w.postAt(w.someone(), path, body) }

func (w *world) postAt(p *peer, path, body string) bool {
	_, ok := p.post(path, body)
	return ok
}

func (p *peer) post(path, body string) (text []byte, ok bool) {
	text, ok = p.http(http.MethodPost, path, body)
	p.w.timeline.add("admin", fmt.Sprintf("POST %s at %s: %t %s", path, p, ok, text))
	if bytes.Contains(text, []byte(`"bad_request"`)) {
		panic(fmt.Sprintf("the simulator has sent a wrong request to %s: %s", path, text))
	}
	return text, ok
}

func (p *peer) get(path string, into any) bool {
	text, ok := p.http(http.MethodGet, path, "")
	return ok && json.Unmarshal(text, into) == nil
}

func (p *peer) http(method, path, body string) (text []byte, ok bool) {
	return p.httpWithin(35*time.Second, method, path, body)
}

// httpWithin closes its connection if the response takes longer than limit. text is nil then.
func (p *peer) httpWithin(limit time.Duration, method, path, body string) (text []byte, ok bool) {
	req, err := http.NewRequestWithContext(p.w.ctx, method, "http://"+p.addr(adminPort).String()+path, strings.NewReader(body))
	must(err)
	req.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) { return p.client.Dial(ctx, addr) }
	client := http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: limit}
	p.w.unlocked(func() {
		if res, err := client.Do(req); err == nil {
			defer res.Body.Close()
			text, err = io.ReadAll(res.Body)
			ok = err == nil && res.StatusCode < http.StatusMultipleChoices
		}
	})
	return text, ok
}
