package store

import (
	"sync"
	"sync/atomic"
	"weak"

	"namesrv/fsm"
	"namesrv/fsm/views"
	"namesrv/remoting/protocol"
)

// SharedBody caches the body of one large response until the tables change. Only one goroutine builds it. If many clients
// ask at the same time, they share one copy.
type SharedBody struct {
	builds atomic.Uint64 // number of builds that have begun; a build reads the tables only after it has raised this number

	mu   sync.Mutex // this mutex guards the fields below, and is held while a body is built
	from BodyCacheKey
	body []byte
}

// BodyCacheKey identifies the data from which the body of a response was built. Equal values mean equal bodies.
type BodyCacheKey struct {
	Topics, Brokers, Registered fsm.TableRevision
	namespace                   weak.Pointer[fsm.Namespace] // weak pointer, so that a cached body does not keep a deleted namespace in memory
	Views                       *views.Set
	Name                        string // name of the list; only set if one SharedBody caches different lists in turn
}

// tooLarge is cached instead of a response that does not fit into a frame, so that the useless answer takes no memory.
var tooLarge = []byte{}

// Get returns the body of a response, from tables that are at least as new as at the time of the call. The result is empty
// if the body does not fit into a frame.
//
// Get reads the tables itself, after it has waited for other callers. If each waiting caller brought its own version of
// the tables, all these versions would stay in memory.
func (s *SharedBody) Get(tables Source, cacheKeyOf func(*fsm.State) BodyCacheKey, build func(*fsm.State) []byte) []byte {
	before := s.builds.Load()
	s.mu.Lock()
	defer s.mu.Unlock()
	cacheKey := cacheKeyOf(tables.State())
	isBuiltMeanwhile := s.builds.Load() > before && s.from.Name == cacheKey.Name
	if s.body != nil && (s.from == cacheKey || isBuiltMeanwhile) {
		return s.body
	}
	s.body = nil // free the old body before building the new one
	s.builds.Add(1)
	state := tables.State()
	s.from, s.body = cacheKeyOf(state), build(state)
	if len(s.body) > protocol.MaxFrame {
		s.body = tooLarge
	}
	return s.body
}

// Namespace returns a body that lists all entries of a KV namespace, or nil if the namespace does not exist.
func (s *SharedBody) Namespace(tables Source, name string) []byte {
	cacheKeyOf := func(st *fsm.State) BodyCacheKey {
		return BodyCacheKey{namespace: weak.Make(st.Namespace(name)), Name: name}
	}
	return s.Get(tables, cacheKeyOf, func(st *fsm.State) []byte {
		if ns := st.Namespace(name); ns != nil {
			return appendNamespace(nil, ns)
		}
		return nil
	})
}

func appendNamespace(dst []byte, ns *fsm.Namespace) []byte {
	kv := make([]protocol.KV, 0, ns.Len())
	for k, v := range ns.All() {
		kv = append(kv, protocol.KV{Key: k, Value: v})
	}
	return protocol.AppendKVTable(dst, kv)
}
