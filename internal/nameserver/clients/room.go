package clients

import "slices"

// makeRoomLocked does nothing while the record is within its limit. Otherwise, it forgets route queries until the remaining
// ones take at most 7/8 of the limit. It begins with requests for topics that do not exist.
func (r *Tracker) makeRoomLocked() {
	if r.size <= r.limit {
		return
	}
	tables, size := r.tables(), r.limit-r.limit/8
	r.forgetLocked(size, func(q query) bool { return tables.Topic(q.topic) == nil })
	if r.size > size {
		r.complete = r.now()
		r.forgetLocked(size, func(q query) bool {
			last := &r.forgotten[slotOf(q.topic)]
			*last = max(*last, q.at)
			return true
		})
	}
}

// forgetLocked forgets requests until the remaining ones take at most size bytes, first those of disconnected clients. It
// keeps the requests for which canForget returns false.
func (r *Tracker) forgetLocked(size int, canForget func(query) bool) {
	for p, c := range r.gone {
		if r.forgetTopicsLocked(c, size, canForget) == 0 {
			delete(r.gone, p)
			r.size -= goneBytes
		}
	}
	for c := range r.connected {
		r.forgetTopicsLocked(c, size, canForget)
	}
}

// forgetTopicsLocked does the work of forgetLocked for one client, and returns how many of its requests are left.
func (r *Tracker) forgetTopicsLocked(c *client, size int, canForget func(query) bool) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	kept := slices.DeleteFunc(c.all, func(q query) bool {
		if r.size <= size || !canForget(q) {
			return false
		}
		r.size -= q.size()
		return true
	})
	if len(kept) < len(c.all) {
		c.queries = queries{} // a new list and a new map, because the old ones would keep their memory
		for _, q := range kept {
			c.add(q)
		}
	}
	return len(kept)
}
