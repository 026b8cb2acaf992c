package fsm

import (
	"cmp"
	"slices"
)

// A stopped group has a list of lost topics, but no registered broker. It may return, or may have been retired.

const (
	// minStoppedKept is how many stopped groups keep their whole lists, however small the fleet is.
	minStoppedKept = 8
	// trimmedPerNewGroup is more than one, so that a backlog shrinks.
	trimmedPerNewGroup = 2
)

// stoppedGroups returns the names of the stopped groups, starting with the oldest list.
func (s *State) stoppedGroups() (names []string) {
	since := make(map[string]uint64)
	for name, l := range s.lost.Pairs() {
		if s.Broker(name) == nil {
			names, since[name] = append(names, name), l.index
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(since[a], since[b]) })
	return names
}

// trimStopped is called when a group with an unknown name registers, which suggests that it replaces a stopped one.
// The oldest stopped groups forget the topics that other groups serve. As many as are registered keep everything.
func (d *draft) trimStopped() {
	stopped, kept := d.base.stoppedGroups(), max(minStoppedKept, d.base.brokers.Len())
	isServed := func(t LostTopic) bool { return d.base.IsServed(t.Name) }
	trimmed := 0
	for i := 0; i < len(stopped)-kept && trimmed < trimmedPerNewGroup; i++ {
		if l, _ := d.lost.Get(stopped[i]); slices.ContainsFunc(l.topics, isServed) {
			l.topics = slices.Clone(remaining(l.topics, isServed)) // frees the unused capacity
			d.setLost(stopped[i], l)
			trimmed++
		}
	}
}

// ForgottenByDeletion returns the groups that forget a lost topic when it is deleted at a feature level. The tables do
// not know the cluster of a stopped group, so such a group forgets the topic once no other cluster has it.
func (s *State) ForgottenByDeletion(topic, cluster string, level uint32) []string {
	isElsewhere := func(broker string) bool {
		g := s.Broker(broker)
		return g != nil && g.Cluster != cluster
	}
	t := s.Topic(topic)
	staysRouted := t != nil && slices.ContainsFunc(t.Queues, func(q *QueueEntry) bool { return isElsewhere(q.Broker) })
	if level < deleteStoppedVersion || staysRouted || len(s.ClusterBrokers(cluster)) == 0 {
		return s.LostBy(topic, cluster)
	}
	return slices.DeleteFunc(s.LostBy(topic, ""), isElsewhere)
}
