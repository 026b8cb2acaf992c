package fsm

import (
	"sync/atomic"

	"namesrv/remoting/protocol"
)

// FSM is the state machine. It holds the newest [State] and applies commands to it.
type FSM struct {
	state atomic.Pointer[State]
}

// New returns a state machine with empty tables and the default options.
func New() *FSM {
	f := new(FSM)
	f.state.Store(emptyState())
	return f
}

// State returns the newest state.
func (f *FSM) State() *State { return f.state.Load() }

// Apply applies the command logged at index and returns its result. The given time is when the leader logged the
// command, in milliseconds since 1970. Commands use no other clock.
func (f *FSM) Apply(index uint64, millis int64, c Command) Result {
	next, res := f.State().with(c, index, millis)
	f.state.Store(next)
	return res
}

// Step returns the state after a command, and its result. Unlike [FSM.Apply], it lets a search of states return to s.
func (s *State) Step(c Command, index uint64, millis int64) (*State, Result) {
	return s.with(c, index, millis)
}

// with returns the state after a command, with its events.
func (s *State) with(c Command, index uint64, millis int64) (*State, Result) {
	if journal, ok := c.command.(journalCommand); ok {
		return journal.applyAt(s, index, millis)
	}
	before, base := s, *s
	base.applying, base.rules, base.changes = index, rulesOf(c.version, c.level), new(changedTopics)
	next, res := c.apply(&base, index)
	if next == &base {
		next = before
	}
	next, res = before.enforceSize(c.command, next, res)
	if base.rules.remembersDeletions && res.Code == protocol.Success {
		next = next.withDeletion(c, base.rules, index)
	}
	if unregister, ok := c.command.(unregisterCommand); ok {
		next = next.withUnregistration(unregister.removeCommand[0].Key, index, millis)
	}
	next = next.withVacancies(before, c, base.rules, millis)
	if next != before {
		next.history, next.rules = before.history, currentRules
		done := effect{before: before, after: next, topics: base.changes.topics, rules: base.rules}
		next.deleted = done.deletedTopics(c.command, index, millis)
		next.recordEvents(c, done, index, millis)
	}
	return next, res
}
