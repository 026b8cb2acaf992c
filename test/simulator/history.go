package simulator

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// Concurrent clients read and write a few KV keys, and never write the same value twice. At the end of the run, the
// cluster's event history shows which writes it has applied, and in which order.

const (
	historyNamespace = "history"

	httpWriteLifetime = 5 * time.Second // like writeLifetime, for the HTTP API
)

// historyKeys are few, so that writes overwrite each other, but enough to fill a batch.
var historyKeys = []string{"x", "y", "z"}

// operation is one request of a client, and what the client has learned.
type operation struct {
	peer       *peer
	key, value string // an absent key reads as ""
	isWrite    bool
	overHTTP   bool

	outcome      outcome
	began, ended time.Time
	call, ret    int64 // the same in logical time, which orders the events of one instant
	position     int   // among the applied writes to the key, from 1; 0 if a write was not applied
}

type outcome string

const (
	succeeded    outcome = "ok"
	refused      outcome = "refused"         // the peer says that nothing was changed
	unknown      outcome = "outcome unknown" // the peer does not know
	unresponsive outcome = "no answer"
)

func (o *operation) String() string {
	verb := map[bool]string{true: "put", false: "get"}[o.isWrite]
	port := map[bool]string{true: "HTTP", false: "client"}[o.overHTTP]
	began := o.peer.w.began
	return fmt.Sprintf("%s %s=%s at the %s port of %s (%.3f to %.3f s: %s)", verb, o.key, strings.TrimSpace(o.value),
		port, o.peer, o.began.Sub(began).Seconds(), o.ended.Sub(began).Seconds(), o.outcome)
}

// expires returns the time from which a write can no longer undo one that begins then.
func (o *operation) expires() time.Time {
	switch {
	case o.outcome != unresponsive:
		return o.ended
	case o.overHTTP:
		return o.ended.Add(httpWriteLifetime)
	}
	return o.ended.Add(writeLifetime)
}

// history holds the operations of all clients.
type history struct {
	operations []*operation
	clock      int64
}

func (h *history) tick() int64 { h.clock++; return h.clock }

// startClients starts a few requests at every peer. Most of them come soon, and the others within the given time.
func (w *world) startClients(within time.Duration) {
	const perPeer, soonest = 6, time.Millisecond
	for _, p := range w.peers {
		for range perPeer {
			delay := time.Duration(float64(soonest) * math.Pow(float64(within/soonest), w.rng.Float64()))
			w.spawn(func() {
				if w.sleep(w.ctx, delay) {
					w.runClient(p)
				}
			})
		}
	}
}

// runClient writes a key, reads one, or reads at any peer what it has just written.
func (w *world) runClient(p *peer) {
	key := pick(w.rng, historyKeys)
	if w.rng.IntN(3) == 0 {
		w.perform(&operation{peer: p, key: key})
		return
	}
	write := &operation{peer: p, key: key, isWrite: true, value: fmt.Sprint("v", w.history.tick())}
	if w.rng.IntN(5) == 0 {
		write.value += padding // too large for a batch
	}
	if w.perform(write); write.outcome == succeeded && w.rng.IntN(2) == 0 {
		w.perform(&operation{peer: pick(w.rng, w.peers), key: key})
	}
}

// perform sends a request over a connection of its own. Some clients give up early.
func (w *world) perform(o *operation) {
	limit := 2 * callLimit
	if w.rng.IntN(5) == 0 {
		limit = time.Millisecond + w.upTo(time.Second)
	}
	o.overHTTP, o.began, o.call = w.rng.IntN(4) == 0, time.Now(), w.history.tick()
	if o.overHTTP {
		o.outcome = o.sendOverHTTP(limit)
	} else {
		o.outcome = o.sendToClientPort(limit)
	}
	o.ended, o.ret = time.Now(), w.history.tick()
	if o.isWrite || o.outcome == succeeded {
		w.history.operations = append(w.history.operations, o)
		w.timeline.add("kv", o.String())
	}
}

func (o *operation) sendToClientPort(limit time.Duration) outcome {
	client := o.peer.w.newProcess(o.peer.host)
	defer client.cancel()
	request := rocketmq.GetKV(historyNamespace, o.key)
	if o.isWrite {
		request = rocketmq.PutKV(historyNamespace, o.key, o.value)
	}
	client.isImpatient = limit < callLimit
	switch r := client.callWithin(limit, o.peer, request); {
	case r.Frame == nil:
		return unresponsive
	case r.isOK() || r.Code == rocketmq.QueryNotFound:
		if !o.isWrite {
			o.value = r.Fields["value"]
		}
		return succeeded
	case strings.Contains(r.Remark, "nothing was"):
		return refused
	}
	return unknown
}

func (o *operation) sendOverHTTP(limit time.Duration) outcome {
	method, body := http.MethodGet, ""
	if o.isWrite {
		method, body = http.MethodPut, fmt.Sprintf(`{"value":%q}`, o.value)
	}
	text, ok := o.peer.httpWithin(limit, method, "/v1/kv/"+historyNamespace+"/"+o.key, body)
	var response struct{ Kind, Value string }
	switch isComplete := json.Unmarshal(text, &response) == nil; {
	case ok || response.Kind == "not_found":
		if !o.isWrite {
			o.value = response.Value
		}
		return succeeded
	case !isComplete:
		return unresponsive
	case response.Kind == "no_leader":
		return refused
	}
	return unknown
}
