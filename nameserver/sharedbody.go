package nameserver

import (
	"sync"
	"sync/atomic"
	"weak"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// sharedBody caches the body of one large answer until the tables change. Only one goroutine builds it. If many clients
// ask at the same time, they share one copy.
type sharedBody struct {
	builds atomic.Uint64 // number of builds that have begun; a build reads the tables only after it has raised this number

	mu   sync.Mutex // this mutex guards the fields below, and is held while a body is built
	from bodyBasis
	body []byte
}

// bodyBasis identifies the data from which the body of an answer was built. Equal values mean equal bodies.
type bodyBasis struct {
	topics, brokers, lives fsm.Version
	namespace              weak.Pointer[fsm.Namespace] // weak pointer, so that a cached body does not keep a deleted namespace in memory
	name                   string                      // name of the list; only set if one sharedBody caches different lists in turn
}

// tooLarge is cached instead of an answer that does not fit into a frame, so that the useless answer takes no memory.
var tooLarge = []byte{}

// get returns the body of an answer, from tables that are at least as new as at the time of the call. The result is empty
// if the body does not fit into a frame.
//
// get reads the tables itself, after it has waited for other callers. If each waiting caller brought its own version of
// the tables, all these versions would stay in memory.
func (s *sharedBody) get(tables *Tables, basisOf func(*fsm.State) bodyBasis, build func(*fsm.State) []byte) []byte {
	before := s.builds.Load()
	s.mu.Lock()
	defer s.mu.Unlock()
	basis := basisOf(tables.State())
	isBuiltMeanwhile := s.builds.Load() > before && s.from.name == basis.name
	if s.body != nil && (s.from == basis || isBuiltMeanwhile) {
		return s.body
	}
	s.body = nil // free the old body before building the new one
	s.builds.Add(1)
	state := tables.State()
	s.from, s.body = basisOf(state), build(state)
	if len(s.body) > protocol.MaxFrame {
		s.body = tooLarge
	}
	return s.body
}

// namespace returns a body that lists all entries of a KV namespace, or nil if the namespace does not exist.
func (s *sharedBody) namespace(tables *Tables, name string) []byte {
	basisOf := func(st *fsm.State) bodyBasis { return bodyBasis{namespace: weak.Make(st.Namespace(name)), name: name} }
	return s.get(tables, basisOf, func(st *fsm.State) []byte {
		if ns := st.Namespace(name); ns != nil {
			return appendNamespace(nil, ns)
		}
		return nil
	})
}
