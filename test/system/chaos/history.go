package main

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

// input describes the request of one recorded operation.
type input struct {
	op        string // put, get or delete for a key; register, unregister or route for a broker
	key       string // key or broker name; the operations of each one are checked separately
	value     string // value of a put, or number of queues of a registration
	uncertain bool   // set for an unregistration that may have no effect, see broker.uncertain
	peer      string // address to which an unregistration was sent
}

// output describes the response to one recorded operation. If a read found nothing, the value is empty.
type output struct {
	value    string
	isolated bool // the peer was isolated: a read may be stale, and a write may take effect at any later time, or never
}

// history contains the operations of all clients, grouped by key or broker name.
type history struct {
	began time.Time

	mu     sync.Mutex // guards the fields below
	ops    map[string][]porcupine.Operation
	counts map[string]*outcomeCounts
}

// outcomeCounts counts the outcomes of one kind of operation, such as writes.
type outcomeCounts struct{ succeeded, refused, unknown, isolated int }

func newHistory() *history {
	return &history{began: time.Now(), ops: map[string][]porcupine.Operation{}, counts: map[string]*outcomeCounts{}}
}

func (h *history) now() int64 { return int64(time.Since(h.began)) }

// outcome says whether an operation took effect.
type outcome int

const (
	succeeded outcome = iota
	refused           // the operation certainly had no effect
	unknown           // no response arrived, so the operation may take effect at any later time
	isolated          // the operation succeeded at a peer that was isolated
)

// responded reports whether the response contains a result.
func (o outcome) responded() bool { return o == succeeded || o == isolated }

func (in input) isRead() bool { return in.op == "get" || in.op == "route" }

// add adds an operation to the history, after its response has arrived or the request has failed. The given time is when
// the client sent the request.
func (h *history) add(client int, sentAt int64, in input, value string, how outcome) {
	end := h.now()
	h.mu.Lock()
	defer h.mu.Unlock()
	c := h.counts[in.op]
	if c == nil {
		c = &outcomeCounts{}
		h.counts[in.op] = c
	}
	switch how {
	case succeeded:
		c.succeeded++
	case refused:
		c.refused++
		return
	case isolated:
		c.isolated++
		if !in.isRead() {
			end = math.MaxInt64
		}
	case unknown:
		c.unknown++
		end = math.MaxInt64
		if in.isRead() {
			return // ignore this read: without a response, it says nothing about the server
		}
	}
	h.ops[in.key] = append(h.ops[in.key], porcupine.Operation{ClientId: client, Input: in, Call: sentAt, Output: output{value: value, isolated: how == isolated}, Return: end})
}

// model tells the linearizability check how a correct server behaves. A read returns the value that was last written to
// the key, or the number of queues in the last registration of the broker. After a deletion or unregistration, it
// returns nothing.
var model = porcupine.NondeterministicModel{
	Init:  func() []any { return []any{""} },
	Step:  func(state, in, out any) []any { return step(state.(string), in.(input), out.(output)) },
	Equal: func(a, b any) bool { return a == b },
}

func step(state string, in input, out output) (next []any) {
	switch in.op {
	case "get", "route":
		if out.value == state {
			return []any{state}
		}
		return nil
	case "put", "register":
		return []any{in.value}
	}
	if in.uncertain {
		return []any{"", state}
	}
	return []any{""}
}

// checkResult contains the results of the linearizability check for all keys and brokers.
type checkResult struct {
	keys, ops int
	undecided []string // keys whose histories took too long to check
	wrong     []string // descriptions of histories that are not linearizable
}

// check checks that the history of each key and broker is linearizable. The time limit is for all histories together.
func (h *history) check(limit time.Duration) checkResult {
	var j checkResult
	checked := model.ToModel()
	end := time.Now().Add(limit)
	for _, key := range slices.Sorted(maps.Keys(h.ops)) {
		if invented := inventedReads(h.ops[key]); len(invented) > 0 {
			j.wrong = append(j.wrong, fmt.Sprintf("a peer that was alone gave a value of %s that nobody had written:\n%s", key, describe(invented)))
		}
		ops := relevant(h.ops[key])
		j.keys++
		j.ops += len(ops)
		switch porcupine.CheckOperationsTimeout(checked, ops, max(time.Until(end), time.Millisecond)) {
		case porcupine.Illegal:
			j.wrong = append(j.wrong, fmt.Sprintf("the history of %s is not linearizable:\n%s", key, describe(ops)))
		case porcupine.Unknown:
			j.undecided = append(j.undecided, key)
		}
	}
	return j
}

// inventedReads returns the reads at peers that were isolated whose values no client had sent by then.
func inventedReads(ops []porcupine.Operation) (invented []porcupine.Operation) {
	for _, read := range ops {
		out := read.Output.(output)
		if !out.isolated || !read.Input.(input).isRead() {
			continue
		}
		wrote := func(op porcupine.Operation) bool {
			return op.Input.(input).value == out.value && op.Call <= read.Return
		}
		if out.value == "" || !slices.ContainsFunc(ops, wrote) {
			invented = append(invented, read)
		}
	}
	return invented
}

// relevant returns the operations that the linearizability check needs. These are all except some at peers that were
// alone: their reads may be stale, and each of their writes doubles the time of the check. A registration matters only
// if a confirmed read has shown it. Of the unregistrations at one peer, the first stands for all, because the peer hands
// over only its last state.
func relevant(ops []porcupine.Operation) (out []porcupine.Operation) {
	shown, unregisteredAt := map[string]bool{}, map[string]bool{}
	for _, op := range ops {
		if response := op.Output.(output); !response.isolated {
			shown[response.value] = true
		}
	}
	for _, op := range ops {
		switch in := op.Input.(input); {
		case !op.Output.(output).isolated, in.op == "register" && shown[in.value]:
			out = append(out, op)
		case in.op == "unregister" && !unregisteredAt[in.peer]:
			unregisteredAt[in.peer] = true
			out = append(out, op)
		}
	}
	return out
}

// describe returns a text with one line for each operation, in the order in which the clients sent them.
func describe(ops []porcupine.Operation) string {
	slices.SortFunc(ops, func(a, b porcupine.Operation) int { return int(a.Call - b.Call) })
	var text strings.Builder
	for _, op := range ops {
		in, out := op.Input.(input), op.Output.(output)
		end := fmt.Sprintf("%.4f", time.Duration(op.Return).Seconds())
		if op.Return == math.MaxInt64 {
			end = "?"
		}
		fmt.Fprintf(&text, "  %.4f..%s client %d: %s %q -> %q", time.Duration(op.Call).Seconds(), end, op.ClientId, in.op, in.value, out.value)
		if out.isolated {
			text.WriteString(" (alone)")
		}
		if in.uncertain {
			text.WriteString(" (may have no effect)")
		}
		text.WriteString("\n")
	}
	return text.String()
}
