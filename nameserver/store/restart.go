package store

import (
	"maps"
	"slices"

	"namesrv/fsm"
)

// A restart ends a wipe, but the leader refuses the end of a broker that already runs again. So a peer remembers the ends that it
// has heard alone, and repeats one together with the broker's next registration for as long as the log has missed it.

// owesEnd reports whether the next registration of a broker must go through the journal, behind the broker's last end.
func (c *Copy) owesEnd(key string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.owesEndLocked(key)
}

func (c *Copy) owesEndLocked(key string) bool {
	end, found := c.ends[key]
	if !found {
		return false
	}
	if c.stored.State().KeepsWipeAfter(end) {
		return true
	}
	if len(c.journal[end.Group]) == 0 { // until then, the stored tables may not know the wipe yet
		delete(c.ends, key)
	}
	return false
}

// trackRestartLocked sees each entry before the journal does. It reports whether it has added an end for the entry to follow.
func (c *Copy) trackRestartLocked(e *Entry) bool {
	stored := c.stored.State()
	if e.IsEnd() && !e.IsSilence {
		maps.DeleteFunc(c.ends, func(key string, _ fsm.Late) bool { return stored.LiveByKey(key) == nil })
		c.ends[e.Key] = e.Late
	}
	isEnd := func(old *Entry) bool { return old.Key == e.Key && old.IsEnd() }
	live := stored.LiveByKey(e.Key)
	if live == nil || !e.CanJoin() || slices.ContainsFunc(c.journal[e.Group], isEnd) || !c.owesEndLocked(e.Key) || stored.HasOvertaken(e.Late) {
		return false
	}
	again := &Entry{Late: c.ends[e.Key], At: e.At, Policy: e.Policy, index: e.index - 1}
	again.Since = live.Registered // so that it has no effect if another peer was faster
	c.journal[e.Group] = append(c.journal[e.Group], again)
	return true
}
