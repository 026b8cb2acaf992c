package clients

import "slices"

// makeRoomLocked does nothing while the record is within its limit. Otherwise, it forgets route queries until the remaining
// ones take at most 7/8 of the limit. It begins with requests for topics that do not exist.
func (t *Tracker) makeRoomLocked() {
	if t.size <= t.limit {
		return
	}
	tables, size := t.tables(), t.limit-t.limit/8
	t.forgetLocked(size, func(q query) bool { return tables.Topic(q.topic) == nil })
	if t.size > size {
		t.complete = t.now()
		t.forgetLocked(size, func(q query) bool {
			last := &t.forgotten[slotOf(q.topic)]
			*last = max(*last, q.at)
			return true
		})
	}
}

// forgetLocked forgets requests until the remaining ones take at most size bytes, first those of disconnected clients. It
// keeps the requests for which canForget returns false.
func (t *Tracker) forgetLocked(size int, canForget func(query) bool) {
	for p, c := range t.gone {
		if t.forgetTopicsLocked(c, size, canForget) == 0 {
			delete(t.gone, p)
			t.size -= goneBytes
		}
	}
	for c := range t.connected {
		t.forgetTopicsLocked(c, size, canForget)
	}
}

// forgetTopicsLocked does the work of forgetLocked for one client, and returns how many of its requests are left.
func (t *Tracker) forgetTopicsLocked(c *client, size int, canForget func(query) bool) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	kept := slices.DeleteFunc(c.all, func(q query) bool {
		if t.size <= size || !canForget(q) {
			return false
		}
		t.size -= q.size()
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
