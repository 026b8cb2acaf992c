package clients

import (
	"maps"

	"namesrv/fsm/history"
)

// makeRoomLocked forgets route queries until the remaining ones take at most 7/8 of the memory limit. Each client host
// may keep an equal share. Hosts that need less than their share leave the rest to the others.
func (r *Record) makeRoomLocked() {
	sizes := make(map[string]int64, len(r.hosts))
	for name, h := range r.hosts {
		sizes[name] = int64(h.size)
	}
	for name, share := range history.Shares(sizes, int64(r.limit-r.limit/8)) {
		if share < sizes[name] {
			r.cutLocked(r.hosts[name], int(share))
			r.dropEmptyLocked(name)
		}
	}
}

// Clear forgets all route queries. As after any other loss, the record then reports that it is incomplete.
//
// An attacker can ask for topics with names of chosen lengths, so that each stored name keeps a whole page of memory from
// being freed. Call Clear when the memory is fragmented, to release these pages.
func (r *Record) Clear() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, h := range r.hosts {
		r.cutLocked(h, 0)
		r.dropEmptyLocked(name)
	}
}

// cutLocked forgets requests of the clients on one host until the remaining requests take at most size bytes. It begins
// with requests for topics that do not exist.
func (r *Record) cutLocked(h *host, size int) {
	tables := r.tables()
	r.forgetLocked(h, size, func(topic string, _ *query) bool { return tables.Topic(topic) == nil })
	if h.size > size {
		r.complete = r.now()
		r.forgetLocked(h, size, func(topic string, q *query) bool {
			last := &r.forgotten[slotOf(topic)]
			*last = max(*last, q.at)
			return true
		})
	}
}

// forgetLocked forgets requests of the clients on one host until the remaining requests take at most size bytes. It
// keeps the requests for which canForget returns false.
func (r *Record) forgetLocked(h *host, size int, canForget func(topic string, q *query) bool) {
	before := len(h.gone)
	for p, c := range h.gone {
		if r.forgetTopicsLocked(h, c, size, canForget); len(c.topics) == 0 {
			delete(h.gone, p)
			r.growLocked(h, -goneBytes)
		}
	}
	if len(h.gone) < before {
		h.gone = maps.Collect(maps.All(h.gone)) // a map keeps the memory of deleted entries
	}
	for c := range h.connected.All() {
		r.forgetTopicsLocked(h, c, size, canForget)
	}
}

func (r *Record) forgetTopicsLocked(h *host, c *client, size int, canForget func(topic string, q *query) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := len(c.topics)
	for topic, q := range c.topics {
		if h.size <= size {
			break
		}
		if canForget(topic, q) {
			delete(c.topics, topic)
			r.growLocked(h, -queryBytes-len(topic))
		}
	}
	if len(c.topics) < before {
		kept := make(map[string]*query, len(c.topics)) // a map keeps the memory of deleted entries, so it must be replaced
		maps.Copy(kept, c.topics)
		c.topics = kept
	}
}
