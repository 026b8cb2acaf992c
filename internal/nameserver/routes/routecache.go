package routes

import (
	"hash/maphash"
	"strings"
	"sync"
	"sync/atomic"
	"weak"

	"namesrv/fsm"
	"namesrv/fsm/views"
	"namesrv/internal/nameserver/reply"
	"namesrv/remoting/protocol"
)

// routeCacheBytes is the maximum size of all cached routes, in bytes.
const routeCacheBytes = 32 << 20

const routeShards = 32

// routeCache caches the encoded answers to route queries. After a change of a topic, the first query builds the new
// answer. The change itself does not, so that writes stay fast. A change of another topic does not invalidate an
// answer.
//
// A route does not contain the name of its topic. Topics that share their list of queues in the tables therefore share one
// answer, and a cluster with 10,000 equal topics needs a single one.
type routeCache struct {
	seed   maphash.Seed
	limit  int                            // maximum size of each shard of the cache in bytes
	latest atomic.Pointer[tableRevisions] // versions of the tables at the last query
	shards [routeShards]routeShard
	groups routeGroups

	oversized atomic.Pointer[routeEntry] // latest answer that is too large for a shard, so that all queries for it share one copy
}

// tableRevisions contains the versions of all tables from which routes are built. As long as they stay the same, no route
// changes.
type tableRevisions struct {
	topics, brokers, filters, kv fsm.TableRevision
	opts                         fsm.ClusterSettings
	views                        *views.Set
}

type routeShard struct {
	mu     sync.Mutex             // this mutex guards the fields below
	byHash map[uint64]*routeEntry // answers by the hash of their key; of two keys with the same hash, only one is cached
	bytes  int
}

type routeKey struct {
	queues **fsm.QueueEntry // identifies the topic's list of queues, which never changes, by its first element
	topic  string           // empty, unless the route depends on more than the queues, see keyOfRoute
	routeFormat
}

func keyOfRoute(state *fsm.State, t *fsm.Topic, f routeFormat) routeKey {
	k := routeKey{queues: &t.Queues[0], routeFormat: f}
	_, isOrdered := state.EnabledOrder(t.Name)
	if isOrdered || len(t.Mappings) > 0 || strings.HasPrefix(t.Name, protocol.SyncTopicPrefix) {
		k.topic = t.Name
	}
	return k
}

// routeEntry is one cached response to route queries, with the data from which it was built. Topic and groups can be much
// larger than the response. The pointers to them are weak, so that stale responses do not keep them in memory.
type routeEntry struct {
	key      routeKey
	response *protocol.Command               // encoded answer, shared by all queries for the route
	topic    weak.Pointer[fsm.Topic]         // the topic for which the response was built
	groups   []weak.Pointer[fsm.BrokerGroup] // broker groups of topic.Queues, in the same order; nil for an unknown group
	order    string
	ordered  bool
	drained  *fsm.Namespace                 // names of drained brokers
	validFor atomic.Pointer[tableRevisions] // versions of the tables for which the response was last found valid
}

func newRouteCache(limit int) *routeCache {
	c := &routeCache{seed: maphash.MakeSeed(), limit: limit / routeShards}
	for i := range c.shards {
		c.shards[i].byHash = make(map[uint64]*routeEntry)
	}
	return c
}

// revisionsOf returns the current versions of the tables from which routes are built. As long as they do not change, it
// returns the same pointer, so that comparing pointers is enough.
func (c *routeCache) revisionsOf(state *fsm.State) *tableRevisions {
	now := tableRevisions{
		topics: state.TopicsRevision(), brokers: state.GroupsRevision(), filters: state.FiltersRevision(),
		kv: state.KVVersion(), opts: state.Settings(), views: state.Views(),
	}
	if last := c.latest.Load(); last != nil && *last == now {
		return last
	}
	kept := now // copied, because taking the address of the variable now would allocate memory for every query
	c.latest.Store(&kept)
	return &kept
}

// get returns the response with the route of a topic, or nil if there is no route. It never waits. If the route is large and
// not cached, get builds it only with mayBeLarge, and otherwise returns false.
func (c *routeCache) get(state *fsm.State, topic string, f routeFormat, mayBeLarge bool) (response *protocol.Command, done bool) {
	t := state.Topic(topic)
	if t == nil || len(t.Queues) == 0 {
		return nil, true
	}
	if f.view != "" && strings.HasPrefix(topic, protocol.SyncTopicPrefix) {
		f.view = "" // brokers find the other members of their group with this topic, and compare the addresses with their own
	}
	k, now := keyOfRoute(state, t, f), c.revisionsOf(state)
	if e := c.find(k); e != nil && (e.validFor.Load() == now || e.isValid(state, now, t)) {
		return e.response, true
	}
	groups := c.groups.of(state, *now, t, f.view)
	if !mayBeLarge && isLargeRoute(state, t, groups) {
		return nil, false
	}
	body := encodeRoute(state, t, groups, f)
	if body == nil {
		return nil, true
	}
	e := newRouteEntry(state, t, groups, k, body)
	e.validFor.Store(now)
	c.put(e)
	return e.response, true
}

// find returns the cached response for a key, or nil if there is none. The response may be stale.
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

func (c *routeCache) shard(k routeKey) (shard *routeShard, hash uint64) {
	hash = maphash.Comparable(c.seed, k.queues) + uint64(k.dialect)
	if k.topic != "" || k.zone != "" || k.view != "" {
		hash += maphash.Comparable(c.seed, [...]string{k.topic, k.zone, k.view})
	}
	return &c.shards[hash%routeShards], hash
}

func newRouteEntry(state *fsm.State, t *fsm.Topic, groups []*routeGroup, k routeKey, body []byte) *routeEntry {
	k.zone = strings.Clone(k.zone) // the string from the request would keep the whole request in memory
	e := &routeEntry{key: k, response: reply.WithBody(body), groups: make([]weak.Pointer[fsm.BrokerGroup], len(t.Queues)), drained: state.Namespace(fsm.DrainNamespace)}
	for i, g := range groups {
		e.groups[i] = g.group
	}
	e.topic = weak.Make(t)
	if k.topic != "" {
		e.order, e.ordered = state.EnabledOrder(t.Name)
	}
	return e
}

// isValid reports whether building the route again would give the same response as the cached one. If so, it remembers
// the versions of the tables, so that the next check is fast.
func (e *routeEntry) isValid(state *fsm.State, now *tableRevisions, t *fsm.Topic) bool {
	then := e.validFor.Load()
	if e.key.topic != "" && e.topic.Value() != t || then.opts != now.opts || then.filters != now.filters || e.key.view != "" && then.views != now.views {
		return false
	}
	if then.kv != now.kv && state.Namespace(fsm.DrainNamespace) != e.drained {
		return false
	}
	if order, isOrdered := state.EnabledOrder(t.Name); order != e.order || isOrdered != e.ordered {
		return false
	}
	if then.brokers != now.brokers && !e.hasGroups(state, t) {
		return false
	}
	e.validFor.Store(now)
	return true
}

func (e *routeEntry) hasGroups(state *fsm.State, t *fsm.Topic) bool {
	for i, q := range t.Queues {
		if state.BrokerGroup(q.Broker) != e.groups[i].Value() {
			return false
		}
	}
	return true
}

// put adds a response to one shard of the cache. If the shard then exceeds its limit, put removes other answers at random.
// They are built again when needed.
//
// put also looks at a few answers, and removes those whose topic has left the memory. Usually no query can reach them any
// more, and they would fill the cache while brokers and topics come and go.
func (s *routeShard) put(hash uint64, e *routeEntry, limit int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.byHash[hash]; old != nil {
		s.bytes -= old.size()
	}
	s.byHash[hash] = e
	s.bytes += e.size()
	toKeep := 4
	for other, oe := range s.byHash {
		if s.bytes > limit || oe.topic.Value() == nil {
			delete(s.byHash, other)
			s.bytes -= oe.size()
		} else if toKeep--; toKeep == 0 {
			break
		}
	}
}

func (e *routeEntry) size() int {
	const perGroup = 80 // the weak pointer, and the queue entry that the key keeps in memory
	return cap(e.response.Body) + len(e.key.topic) + len(e.key.zone) + len(e.order) + perGroup*len(e.groups) + 320
}
