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
	// fleetsKept is more than one, so that groups that come and go during an outage do not displace the stopped fleet.
	fleetsKept = 2
)

// StoppedGroups returns the names of the stopped groups, starting with the oldest list.
func (s *State) StoppedGroups() (names []string) {
	since := make(map[string]uint64)
	for name, l := range s.lost.Pairs() {
		if s.BrokerGroup(name) == nil {
			names, since[name] = append(names, name), l.index
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(since[a], since[b]) })
	return names
}

// StoppedIn returns the cluster of a stopped group, or "" if it is unknown.
func (s *State) StoppedIn(broker string) string {
	if l, found := s.lost.Get(broker); found {
		return l.cluster
	}
	if at := s.findDroppedList(broker); at >= 0 {
		return s.droppedLists[at].cluster
	}
	return ""
}

// recordStop stores what the tables no longer show once a group's last broker is removed.
func (d *draft) recordStop(g *BrokerGroup) {
	if l, found := d.lost.Get(g.Name); found && d.base.rules.recordsLastState {
		l.index, l.cluster, l.fleet = d.base.applying, g.Cluster, uint32(d.base.groups.Len())
		d.lost.Put(g.Name, l)
		d.limitLost()
	}
}

// trimStopped is called when a group with an unknown name registers, which suggests that it replaces a stopped one.
// The oldest stopped groups forget the topics that other groups serve. As many as are registered keep everything, and
// so does a group that may have stopped with its whole fleet, along with all that stopped after it.
func (d *draft) trimStopped() {
	stopped, kept := d.base.StoppedGroups(), max(minStoppedKept, d.base.groups.Len())
	isServed := func(t LostTopic) bool { return d.base.IsServed(t.Name) }
	trimmed := 0
	for i := 0; i < len(stopped)-kept && trimmed < trimmedPerNewGroup; i++ {
		l, _ := d.lost.Get(stopped[i])
		if !slices.ContainsFunc(l.topics, isServed) {
			continue
		}
		if len(stopped)-i <= fleetsKept*int(l.fleet) {
			return
		}
		l.topics = slices.Clone(remaining(l.topics, isServed)) // frees the unused capacity
		d.setLost(stopped[i], l)
		trimmed++
	}
}

// forgottenIn returns the groups that forget a lost topic when the command deletes it.
func (c deleteTopicCommand) forgottenIn(s *State, rules rules) []string {
	if !rules.deletesInStoppedGroups {
		return s.LostBy(c.Topic, c.Cluster)
	}
	return s.ForgottenByDeletion(c.Topic, c.Cluster)
}

// ForgottenByDeletion returns the groups that forget a lost topic when it is deleted. The cluster of a group that
// stopped below level 10 is unknown, so such a group forgets the topic once no other cluster has it.
func (s *State) ForgottenByDeletion(topic, cluster string) []string {
	if cluster == "" {
		return s.LostBy(topic, cluster)
	}
	t := s.Topic(topic)
	staysRouted := t != nil && slices.ContainsFunc(t.Queues, func(q *QueueEntry) bool {
		g := s.BrokerGroup(q.Broker)
		return g != nil && g.Cluster != cluster
	})
	sparesUnknown := staysRouted || len(s.ClusterBrokers(cluster)) == 0
	return slices.DeleteFunc(s.LostBy(topic, ""), func(broker string) bool {
		if g := s.BrokerGroup(broker); g != nil {
			return g.Cluster != cluster
		}
		if l, _ := s.lost.Get(broker); l.fleet > 0 {
			return l.cluster != cluster
		}
		return sparesUnknown
	})
}
