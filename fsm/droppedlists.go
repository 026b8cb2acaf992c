package fsm

import "slices"

// When [draft.limitLost] drops a group's list of lost topics, the tables keep the group's name. Otherwise it would
// look as if no topic had depended on the group.

// maxDroppedLists is how many names are kept. The oldest are forgotten first.
const maxDroppedLists = 1000

// IsListDropped reports whether a broker group is not registered, and its topics are unknown because the lists of lost
// topics had reached their limit. Lists that were dropped below feature level 11 have left no trace.
func (s *State) IsListDropped(broker string) bool {
	return s.BrokerGroup(broker) == nil && slices.Contains(s.droppedLists, broker)
}

// DroppedLists returns the broker groups for which [State.IsListDropped] holds.
func (s *State) DroppedLists() []string {
	return slices.DeleteFunc(slices.Clone(s.droppedLists), func(name string) bool { return s.BrokerGroup(name) != nil })
}

func (d *draft) recordDroppedList(broker string) {
	if !d.base.rules.recordsDroppedLists {
		return
	}
	d.forgetDroppedList(broker)
	names := append(slices.Clip(d.next.droppedLists), broker)
	d.next.droppedLists = names[max(0, len(names)-maxDroppedLists):]
}

// forgetDroppedList is called when a group gets a new list, or an operator gives it up.
func (d *draft) forgetDroppedList(broker string) {
	if names := d.next.droppedLists; slices.Contains(names, broker) {
		d.next.droppedLists = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == broker })
	}
}
