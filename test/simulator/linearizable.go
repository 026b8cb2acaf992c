package simulator

import (
	"crypto/sha256"
	"fmt"
	"math"
	"strings"

	"github.com/anishathalye/porcupine"
)

// The checks of guarantee 4 for the concurrent clients of history.go.

// checkHistory must be called when all faults and requests have ended.
func (w *world) checkHistory() {
	if len(w.history.operations) == 0 {
		return
	}
	byKey := make(map[string][]*operation)
	for _, o := range w.history.operations {
		byKey[o.key] = append(byKey[o.key], o)
	}
	applied := w.appliedWrites()
	for _, key := range historyKeys {
		w.checkAppliedWrites(byKey[key], applied[key])
		w.checkLinearizable(key, byKey[key])
	}
}

// appliedWrites returns the digests of each key's values, in the order of the log.
func (w *world) appliedWrites() map[string][]string {
	var response struct {
		Events []struct{ Namespace, Key, Detail string }
	}
	if !w.someone().get("/v1/events?kind=kv", &response) {
		w.broken(leavesNoTrace, "", "the event history cannot be read")
	}
	applied := make(map[string][]string)
	for _, e := range response.Events {
		if _, after, isSet := strings.Cut(e.Detail, " → "); isSet && e.Namespace == historyNamespace {
			applied[e.Key] = append(applied[e.Key], after)
		}
	}
	return applied
}

// digestOf returns how an event describes a value.
func digestOf(value string) string {
	sum := sha256.Sum256([]byte(value))
	return fmt.Sprintf("%d bytes (SHA-256 %x)", len(value), sum[:6])
}

// checkAppliedWrites: an acknowledged write is applied once, a refused one never, and any other at most once. None is
// applied after a write that began when it had expired. The function also sets the positions of the writes.
// A write that is repeated before any other one changes nothing, and leaves no event.
func (w *world) checkAppliedWrites(operations []*operation, applied []string) {
	writes := make(map[string]*operation)
	for _, o := range operations {
		if o.isWrite {
			writes[digestOf(o.value)] = o
		}
	}
	var newest *operation // the applied write that began last
	for i, digest := range applied {
		o := writes[digest]
		if o == nil {
			w.broken(appliesOnce, "", "nobody has written the value of %s", digest)
			return
		}
		w.expect(appliesOnce, o.position == 0, o.peer.name, "%s was applied twice", o)
		w.expect(appliesOnce, o.outcome != refused, o.peer.name, "%s was applied", o)
		if o.position = i + 1; newest == nil || o.began.After(newest.began) {
			newest = o
		}
		w.expect(keepsValues, !newest.began.After(o.expires()), o.peer.name, "%s has undone %s", o, newest)
	}
	for _, o := range operations {
		if o.isWrite && o.outcome == succeeded {
			w.expect(appliesOnce, o.position > 0, o.peer.name, "%s is lost", o)
		}
	}
}

// register is the state of one key.
type register struct {
	value    string
	position int // of its write
	reads    int // that have returned the value so far
}

// modelOf returns the model of a key. A write must take effect in the order of the log, and after all reads of the
// previous value. The search then has no dead ends, which would take exponential time.
func modelOf(operations []*operation) porcupine.Model {
	reads := make(map[string]int)
	for _, o := range operations {
		if !o.isWrite {
			reads[o.value]++
		}
	}
	return porcupine.Model{
		Init: func() any { return register{} },
		Step: func(state, input, _ any) (bool, any) {
			r, o := state.(register), input.(*operation)
			if o.isWrite {
				return o.position == r.position+1 && r.reads == reads[r.value], register{o.value, o.position, 0}
			}
			r.reads++
			return o.value == r.value, r
		},
	}
}

// checkLinearizable: the reads of a key and its applied writes are linearizable.
func (w *world) checkLinearizable(key string, operations []*operation) {
	var calls []porcupine.Operation
	for _, o := range operations {
		switch {
		case o.outcome == succeeded:
			calls = append(calls, porcupine.Operation{Input: o, Call: o.call, Return: o.ret})
		case o.position > 0:
			calls = append(calls, porcupine.Operation{Input: o, Call: o.call, Return: math.MaxInt64})
		}
	}
	if w.ctx.Err() != nil {
		return
	}
	result, info := porcupine.CheckOperationsVerbose(modelOf(operations), calls, 0)
	const format = "the requests for %s are not linearizable from %v on"
	w.expect(keepsValues, result == porcupine.Ok, "", format, key, unexplained(calls, info))
}

// unexplained returns the operation that ended first among those that the longest valid order leaves out, or nil.
func unexplained(calls []porcupine.Operation, info porcupine.LinearizationInfo) (first *operation) {
	var longest []int
	for _, partition := range info.PartialLinearizations() {
		for _, order := range partition {
			if len(order) > len(longest) {
				longest = order
			}
		}
	}
	isOrdered := make([]bool, len(calls))
	for _, i := range longest {
		isOrdered[i] = true
	}
	for i, call := range calls {
		o := call.Input.(*operation)
		if !isOrdered[i] && o.outcome == succeeded && (first == nil || o.ret < first.ret) {
			first = o
		}
	}
	return first
}
