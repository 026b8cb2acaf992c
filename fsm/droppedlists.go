package fsm

import (
	"errors"
	"slices"
)

// When [draft.limitLost] drops a group's list of lost topics, the tables keep the group's name. Otherwise it would
// look as if no topic had depended on the group.

// maxDroppedLists is how many names are kept. The oldest are forgotten first.
const maxDroppedLists = 1000

// droppedList is what remains of a list of lost topics.
type droppedList struct {
	broker  string
	cluster string // "" if the list did not have it, or was dropped below feature level 12
}

// IsListDropped reports whether a broker group is not registered, and its topics are unknown because the lists of lost
// topics had reached their limit. Lists that were dropped below feature level 11 have left no trace.
func (s *State) IsListDropped(broker string) bool {
	return s.BrokerGroup(broker) == nil && s.findDroppedList(broker) >= 0
}

func (s *State) findDroppedList(broker string) int {
	return slices.IndexFunc(s.droppedLists, func(l droppedList) bool { return l.broker == broker })
}

// DroppedLists returns the broker groups for which [State.IsListDropped] holds.
func (s *State) DroppedLists() (brokers []string) {
	for _, l := range s.droppedLists {
		if s.BrokerGroup(l.broker) == nil {
			brokers = append(brokers, l.broker)
		}
	}
	return brokers
}

// dropList deletes a group's list of lost topics, and leaves a trace of it.
func (d *draft) dropList(broker string) {
	lost, _ := d.lost.Get(broker)
	d.lost.Delete(broker)
	if !d.base.rules.recordsDroppedLists {
		return
	}
	dropped := droppedList{broker: broker}
	if d.base.rules.keepsDroppedCluster {
		dropped.cluster = lost.cluster
	}
	d.forgetDroppedList(broker)
	lists := append(slices.Clip(d.next.droppedLists), dropped)
	d.next.droppedLists = lists[max(0, len(lists)-maxDroppedLists):]
}

// forgetDroppedList is called when a group gets a new list, or an operator gives it up.
func (d *draft) forgetDroppedList(broker string) {
	if at := d.next.findDroppedList(broker); at >= 0 {
		d.next.droppedLists = slices.Delete(slices.Clone(d.next.droppedLists), at, at+1)
	}
}

// storeDroppedLists returns no clusters if none is known, so that a snapshot of level 11 stays the same.
func storeDroppedLists(lists []droppedList) (brokers, clusters []string) {
	knowsCluster := false
	for _, l := range lists {
		brokers, clusters = append(brokers, l.broker), append(clusters, l.cluster)
		knowsCluster = knowsCluster || l.cluster != ""
	}
	if !knowsCluster {
		return brokers, nil
	}
	return brokers, clusters
}

func loadDroppedLists(brokers, clusters []string) (lists []droppedList, err error) {
	if len(clusters) == 0 {
		clusters = make([]string, len(brokers))
	}
	if len(clusters) != len(brokers) {
		return nil, errors.New("the dropped lists have more or fewer clusters than names")
	}
	for i, broker := range brokers {
		lists = append(lists, droppedList{broker, clusters[i]})
	}
	return lists, nil
}
