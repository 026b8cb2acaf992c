package keymoves

import (
	"iter"
	"slices"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/diagnose/verdict"
	"namesrv/remoting/protocol"
)

// Of returns the topics whose keys an operation would move. The error has KindBadRequest if the operation is invalid.
func Of(state *fsm.State, op api.Operation) (api.KeyMoves, error) {
	apply, err := editOf(state, op)
	if err != nil {
		return api.KeyMoves{}, &api.Error{Kind: api.KindBadRequest, Message: err.Error()}
	}
	var moves api.KeyMoves
	var system fsm.SystemTopics
	becomesOrdered := op.Action == api.ActionSetOrder
	if !becomesOrdered { // an import checks thousands of such operations, and must not scan all topics for each
		system = state.SystemTopics()
	}
	for t := range scopeOf(state, op) {
		if list := listFor(&moves, state, system, t, becomesOrdered); list != nil {
			r := routeOf(state, t)
			before := r.targets()
			apply(r)
			if movesKeys(before, r.targets()) {
				*list = append(*list, t.Name)
			}
		}
	}
	return moves, nil
}

// Between returns the topics whose keys move if one state replaces another.
func Between(before, after *fsm.State) (moves api.KeyMoves) {
	system := before.SystemTopics()
	for t := range before.Topics() {
		next := after.Topic(t.Name)
		if next == nil {
			continue
		}
		list := listFor(&moves, before, system, t, verdict.IsOrdered(after, next))
		if list != nil && movesKeys(routeOf(before, t).targets(), routeOf(after, next).targets()) {
			*list = append(*list, t.Name)
		}
	}
	return moves
}

// scopeOf returns the topics to which an operation applies.
func scopeOf(state *fsm.State, op api.Operation) iter.Seq[*fsm.Topic] {
	if op.Action != api.ActionSetOrder && op.Action != api.ActionDeleteTopic {
		return state.Topics()
	}
	return func(yield func(*fsm.Topic) bool) {
		if t := state.Topic(op.Name); t != nil {
			yield(t)
		}
	}
}

// listFor returns the list in which a topic belongs if its keys move, or nil if its order does not matter.
func listFor(moves *api.KeyMoves, state *fsm.State, system fsm.SystemTopics, t *fsm.Topic, becomesOrdered bool) *[]string {
	switch {
	case protocol.HasSystemName(t.Name): // the retry topic of an orderly group has the order flag, but no producers
		return nil
	case becomesOrdered || state.IsKeyed(t):
		return &moves.Ordered
	case verdict.TypeOf(t) == api.Unknown && !system.Has(t.Name) && !protocol.IsUnlistedTopic(t.Name):
		return &moves.Unknown
	}
	return nil
}

// movesKeys compares two queue lists. With an empty list, sends fail instead of going to another queue.
func movesKeys(before, after []target) bool {
	return len(before) > 0 && len(after) > 0 && !slices.Equal(before, after)
}
