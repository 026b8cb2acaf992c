package nameserver

import (
	"context"
	"hash/maphash"
	"runtime"
	"sync"
	"sync/atomic"
	"weak"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// routeCacheBytes is the maximum size of all cached routes, in bytes.
const routeCacheBytes = 64 << 20

const routeShards = 32

// routeCache caches the encoded answers to route queries. After a change of a topic, the first query builds the new
// answer. The change itself does not, so that writes stay fast. A change of another topic does not invalidate an
// answer.
type routeCache struct {
	seed   maphash.Seed
	limit  int                        // maximum size of each shard of the cache in bytes
	latest atomic.Pointer[routeBasis] // versions of the tables at the last query
	shards [routeShards]routeShard

	// These two fields limit the memory for large routes. The field building lets only one large route be built and encoded
	// at a time. The field oversized lets all queries that wait for the same route share one answer, even if it is too
	// large for the cache.
	building  limiter
	oversized atomic.Pointer[routeEntry] // latest answer that is too large for the cache

	cores limiter // limits how many routes with more than fewBrokers are built at the same time
}

// routeSource provides the newest version of the tables.
type routeSource interface {
	State() *fsm.State
}

// routeBasis contains the versions of all tables from which routes are built. As long as they stay the same, no route
// changes.
type routeBasis struct {
	topics, brokers, filters, kv fsm.Version
	opts                         fsm.Options
}

type routeShard struct {
	mu     sync.Mutex             // this mutex guards the fields below
	byHash map[uint64]*routeEntry // answers by the hash of their key; of two keys with the same hash, only one is cached
	bytes  int
}

type routeKey struct {
	topic   string
	dialect protocol.Dialect
}

// routeEntry is one cached answer to route queries, with the data from which it was built. Topic and groups can be much
// larger than the answer. The pointers to them are weak, so that outdated answers do not keep them in memory.
type routeEntry struct {
	key      routeKey
	answer   *protocol.Command // encoded answer, shared by all queries for the route
	topic    weak.Pointer[fsm.Topic]
	groups   []weak.Pointer[fsm.BrokerGroup] // broker groups of topic.Queues, in the same order; nil for an unknown group
	order    string
	ordered  bool
	drained  *fsm.Namespace             // names of drained brokers
	validFor atomic.Pointer[routeBasis] // versions of the tables for which the answer was last found valid
}

func newRouteCache(limit int) *routeCache {
	c := &routeCache{seed: maphash.MakeSeed(), building: newLimiter(1), limit: limit / routeShards}
	c.cores = limiter{slots: make(chan struct{}, runtime.GOMAXPROCS(0)), queue: maxWaitingRoutes}
	for i := range c.shards {
		c.shards[i].byHash = make(map[uint64]*routeEntry)
	}
	return c
}

// basisOf returns the current versions of the tables from which routes are built. As long as they do not change, it
// returns the same pointer, so that comparing pointers is enough.
func (c *routeCache) basisOf(state *fsm.State) *routeBasis {
	now := routeBasis{
		topics: state.TopicsVersion(), brokers: state.BrokersVersion(), filters: state.FiltersVersion(),
		kv: state.KVVersion(), opts: state.Options(),
	}
	if last := c.latest.Load(); last != nil && *last == now {
		return last
	}
	kept := now // copied, because taking the address of the variable now would allocate memory for every query
	c.latest.Store(&kept)
	return &kept
}

// get returns the answer with the route of a topic, or nil if there is no route.
func (c *routeCache) get(tables routeSource, topic string, d protocol.Dialect) *protocol.Command {
	k := routeKey{topic: topic, dialect: d}
	if answer, known := c.lookUp(tables.State(), k); known {
		return answer
	}
	return c.build(tables, topic, func(state *fsm.State, mayBeLarge bool) (*protocol.Command, bool) {
		if answer, known := c.lookUp(state, k); known {
			return answer, true // another query has built the route while this one waited
		}
		r := buildRoute(state, topic)
		if r != nil && !mayBeLarge && isLarge(r) {
			return nil, false
		}
		return c.encode(state, k, r), true
	})
}

// lookUp returns a cached answer that is still valid, or nil if the topic does not exist. The second result is false if the
// route must be built.
func (c *routeCache) lookUp(state *fsm.State, k routeKey) (answer *protocol.Command, known bool) {
	now := c.basisOf(state)
	e := c.find(k)
	if e != nil && e.validFor.Load() == now {
		return e.answer, true // fast path: no table has changed since the last query
	}
	t := state.Topic(k.topic)
	if t != nil && e != nil && e.isValid(state, now, t) {
		return e.answer, true
	}
	return nil, t == nil
}

// encode returns the answer with a route that was built from the given tables, and adds it to the cache.
func (c *routeCache) encode(state *fsm.State, k routeKey, r *protocol.TopicRoute) *protocol.Command {
	if r == nil {
		return nil
	}
	now, t := c.basisOf(state), state.Topic(k.topic)
	k.topic = t.Name // do not keep the string from the request, because it would keep the whole request in memory
	e := newRouteEntry(state, now, t, r.AppendJSON(nil, k.dialect))
	e.key = k
	c.put(e)
	return e.answer
}

// find returns the cached answer for a key, or nil if there is none. The answer may be outdated.
func (c *routeCache) find(k routeKey) *routeEntry {
	if large := c.oversized.Load(); large != nil && large.key == k {
		return large
	}
	shard, hash := c.shard(k)
	shard.mu.Lock()
	e := shard.byHash[hash]
	shard.mu.Unlock()
	if e == nil || e.key != k {
		return nil
	}
	return e
}

func (c *routeCache) put(e *routeEntry) {
	if e.size() > c.limit {
		c.oversized.Store(e)
		return
	}
	shard, hash := c.shard(e.key)
	shard.put(hash, e, c.limit)
}

func (c *routeCache) clear() {
	c.oversized.Store(nil)
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		s.byHash, s.bytes = make(map[uint64]*routeEntry), 0
		s.mu.Unlock()
	}
}

func (c *routeCache) shard(k routeKey) (shard *routeShard, hash uint64) {
	hash = maphash.String(c.seed, k.topic) + uint64(k.dialect)
	return &c.shards[hash%routeShards], hash
}

// manyBrokers is the number of broker addresses above which routes are built one after another. Each connection can
// build a route at the same time, and a route with thousands of brokers needs megabytes even before it is encoded.
const manyBrokers = 1000

// fewBrokers is the number of broker addresses above which each CPU builds only one route at a time. Otherwise, thousands
// of goroutines could compete with Raft for the CPUs, and the cluster would stop answering.
const fewBrokers = 32

// maxWaitingRoutes is how many queries may wait for a CPU that builds their route. Each of them occupies a goroutine,
// even after its connection has ended, and no other limit counts this memory.
const maxWaitingRoutes = 4096

// routeBuilder makes the answer to a route query. It returns false instead if the route is large, unless mayBeLarge is set.
type routeBuilder func(state *fsm.State, mayBeLarge bool) (answer *protocol.Command, done bool)

// build runs the builder for the route of a topic. Large routes are built one after another, and the answer is an error
// if too many queries wait.
//
// A waiting query holds neither tables nor a route, because they would keep deleted data in memory.
func (c *routeCache) build(tables routeSource, topic string, builder routeBuilder) *protocol.Command {
	if answer, done := c.buildUnlessLarge(tables, topic, builder); done {
		return answer
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestLimit)
	defer cancel()
	release, err := c.building.acquire(ctx)
	if err != nil {
		return failure(err.Error())
	}
	defer release()
	answer, _ := builder(tables.State(), true)
	return answer
}

// buildUnlessLarge does the work of build for routes that are not large. For large ones, it returns false.
func (c *routeCache) buildUnlessLarge(tables routeSource, topic string, builder routeBuilder) (*protocol.Command, bool) {
	state := tables.State()
	if hasMoreBrokers(state, topic, fewBrokers) {
		ctx, cancel := context.WithTimeout(context.Background(), requestLimit)
		defer cancel()
		release, err := c.cores.acquire(ctx)
		if err != nil {
			return failure(err.Error()), true
		}
		defer release()
		if state = tables.State(); hasMoreBrokers(state, topic, manyBrokers) {
			return nil, false
		}
	}
	return builder(state, false)
}

// hasMoreBrokers reports whether a topic has more than limit broker addresses and static mappings together.
func hasMoreBrokers(state *fsm.State, topic string, limit int) bool {
	t := state.Topic(topic)
	if t == nil {
		return false
	}
	count := len(t.Mappings)
	for _, q := range t.Queues {
		if g := state.Broker(q.Broker); g != nil {
			count += len(g.Addrs)
		}
		if count > limit {
			return true
		}
	}
	return false
}

// isLarge reports whether a route has more than about 100 kB when it is encoded as JSON.
// With static queue mappings, a route can contain millions of queue ids.
// For an ordered topic, it can contain a long configuration.
func isLarge(r *protocol.TopicRoute) bool {
	const escaped = 6 // bytes that a control character needs in JSON
	n := escaped*len(r.OrderConf) + 100*len(r.Queues)
	for i := range r.Brokers {
		n += sizeOfAddrs(r.Brokers[i].Addrs) + 2*len(r.Brokers[i].Name) + len(r.Brokers[i].Cluster) + len(r.Brokers[i].Zone)
	}
	for i := range r.Mappings {
		n += 10*len(r.Mappings[i].CurrIDs) + escaped*(len(r.Mappings[i].BrokerName)+len(r.Mappings[i].Scope)+len(r.Mappings[i].Topic))
	}
	for i := range r.Filters {
		n += escaped * sizeOfList(r.Filters[i].Servers)
	}
	return n > 100_000
}

func newRouteEntry(state *fsm.State, now *routeBasis, t *fsm.Topic, body []byte) *routeEntry {
	e := &routeEntry{answer: withBody(body), topic: weak.Make(t), groups: make([]weak.Pointer[fsm.BrokerGroup], len(t.Queues)), drained: state.Namespace(fsm.DrainNamespace)}
	for i, q := range t.Queues {
		e.groups[i] = weak.Make(state.Broker(q.Broker))
	}
	if now.opts.OrderMessageEnable {
		e.order, e.ordered = state.KV(fsm.OrderNamespace, t.Name)
	}
	e.validFor.Store(now)
	return e
}

// isValid reports whether building the route again would give the same answer as the cached one. If so, it remembers
// the versions of the tables, so that the next check is fast.
func (e *routeEntry) isValid(state *fsm.State, now *routeBasis, t *fsm.Topic) bool {
	then := e.validFor.Load()
	if e.topic.Value() != t || then.opts != now.opts || then.filters != now.filters {
		return false
	}
	if then.kv != now.kv && state.Namespace(fsm.DrainNamespace) != e.drained {
		return false
	}
	if now.opts.OrderMessageEnable && then.kv != now.kv {
		if order, ok := state.KV(fsm.OrderNamespace, t.Name); order != e.order || ok != e.ordered {
			return false
		}
	}
	if then.brokers != now.brokers && !e.hasGroups(state, t) {
		return false
	}
	e.validFor.Store(now)
	return true
}

func (e *routeEntry) hasGroups(state *fsm.State, t *fsm.Topic) bool {
	for i, q := range t.Queues {
		if state.Broker(q.Broker) != e.groups[i].Value() {
			return false
		}
	}
	return true
}

// put adds an answer to one shard of the cache. If the shard then exceeds its limit, put removes other answers at random.
// They are built again when needed.
func (s *routeShard) put(hash uint64, e *routeEntry, limit int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.byHash[hash]; old != nil {
		s.bytes -= old.size()
	}
	s.byHash[hash] = e
	s.bytes += e.size()
	for other, oe := range s.byHash {
		if s.bytes <= limit {
			break
		}
		delete(s.byHash, other)
		s.bytes -= oe.size()
	}
}

func (e *routeEntry) size() int {
	return len(e.answer.Body) + len(e.key.topic) + len(e.order) + 8*len(e.groups) + 280
}
