package fsm

import (
	"fmt"
	"slices"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/fsm/table"
	"namesrv/remoting/protocol"
)

// A registration never says that it contains all topics of its broker, so it removes none. A peer that has seen a complete
// cycle of registrations can tell which topics are missing, and proposes a TopicDrop.

// TopicDrop names topics that the master of a group no longer has.
type TopicDrop struct {
	Key     string               // of the master, see [Key]
	Version protocol.DataVersion // of its topic table. The drop has no effect once it has registered another version
	Topics  []string             // sorted
	Reason  DropReason
}

// DropReason says whose complete topic table a peer has seen. The values are stored in the log.
type DropReason uint32

const (
	// MasterLacks drops topics that the master no longer has.
	MasterLacks DropReason = iota
	// ActingMasterLacks is the same for a slave that acts as the master, and is named by [TopicDrop.Key].
	ActingMasterLacks
	// SlavesLack removes topics for which [State.IsLeftToSlaves] holds, because no slave has them either.
	SlavesLack
	// NewMasterLacks changes no route. It only records the topics as lost, because a slave has become master without them.
	NewMasterLacks
)

// TopicNamesAt returns the topics that have queues or a static mapping on a broker group.
func (s *State) TopicNamesAt(broker string) table.NameSet {
	of, _ := s.index.Get(broker)
	return of.topics
}

// NeedsDrop reports whether a [TopicDrop] would change the route of a topic.
func (s *State) NeedsDrop(broker, topic string) bool {
	g, t := s.BrokerGroup(broker), s.Topic(topic)
	if g == nil || t == nil {
		return false
	}
	return t.names(broker) && !(s.leavesToSlaves(g) && s.IsLeftToSlaves(broker, topic))
}

// IsLeftToSlaves reports whether a group's part of a route is as a [TopicDrop] leaves it: read-only, and registered by no master.
func (s *State) IsLeftToSlaves(broker, topic string) bool {
	t := s.Topic(topic)
	if t == nil || !t.names(broker) {
		return false
	}
	e, _ := t.entryOf(broker, 0)
	return e == nil || e.isLeftToSlaves()
}

func (e *QueueEntry) isLeftToSlaves() bool {
	return e.Declared == QueueSettings{} && e.Settings.Perm&protocol.PermWrite == 0
}

// leavesToSlaves reports whether the topics that a master no longer has stay readable.
func (s *State) leavesToSlaves(g *BrokerGroup) bool {
	return len(g.Addrs) > 1 && !s.settings.DeleteTopicWithBrokerRegistration
}

// DropTopics returns the command that removes the routes of topics, and remembers the topics as lost. While the group has a
// slave, which may still have their messages, the topics only become read-only. With deleteTopicWithBrokerRegistration,
// they count as deleted on purpose, and are just removed.
func DropTopics(d TopicDrop) Proposal {
	m := &fsmpb.DropTopics{Key: d.Key, DataVersion: storeDataVersion(d.Version), Topics: d.Topics, Reason: uint32(d.Reason)}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_DropTopics{DropTopics: m}})
}

type dropCommand TopicDrop

func loadDrop(m *fsmpb.DropTopics) (command, error) {
	d := TopicDrop{Key: m.Key, Version: loadDataVersion(m.DataVersion), Reason: DropReason(m.Reason)}
	if d.Reason > NewMasterLacks {
		return nil, fmt.Errorf("%w: unknown reason %d for removing topics", ErrBadCommand, d.Reason)
	}
	d.Topics = slices.Compact(slices.Sorted(slices.Values(m.Topics)))
	return dropCommand(d), nil
}

// holdsFor reports whether the broker still has the role and the table on which the drop is based.
func (c dropCommand) holdsFor(s *State, l *RegisteredBroker) bool {
	if s.rules.dropNeedsOneSource && s.BrokerGroup(l.Broker).HasMasterAndCandidate() {
		return false
	}
	role := int64(masterID)
	if c.Reason == ActingMasterLacks {
		role = s.BrokerGroup(l.Broker).MinID()
	}
	return l.ID == role && l.DataVersion == c.Version
}

func (c dropCommand) apply(s *State, _ uint64) (*State, Result) {
	master := s.RegisteredByKey(c.Key)
	if master == nil || !c.holdsFor(s, master) {
		return s, Result{Code: protocol.Success}
	}
	d, g := s.edit(), s.BrokerGroup(master.Broker)
	switch {
	case c.Reason == NewMasterLacks:
		d.lose(g, slices.Values(c.Topics), (*QueueEntry).lastKnown)
	case c.Reason == SlavesLack:
		d.removeRoutes(g.Name, remaining(c.Topics, func(topic string) bool { return !s.IsLeftToSlaves(g.Name, topic) }))
	case s.settings.DeleteTopicWithBrokerRegistration:
		d.removeRoutes(g.Name, c.Topics)
	case s.leavesToSlaves(g):
		d.lose(g, slices.Values(c.Topics), (*QueueEntry).declared)
		d.leaveToSlaves(g.Name, c.Topics)
	default:
		d.lose(g, slices.Values(c.Topics), (*QueueEntry).declared)
		d.removeRoutes(g.Name, c.Topics)
	}
	return d.commit(), Result{Code: protocol.Success, Changed: d.dirty()}
}

func (c dropCommand) events(done effect) []*history.Event {
	broker, _ := SplitKey(c.Key)
	switch c.Reason {
	case SlavesLack:
		return done.topicsOf(broker, "neither the master nor a slave has them")
	case NewMasterLacks:
		e := &history.Event{
			Kind: history.Topic, Broker: broker, Why: "it became master before it had copied them",
			Title: fmt.Sprintf("the new master of %s lacks %s", short(broker), counted(len(c.Topics), "topic")),
		}
		e.Topics = slices.Clone(c.Topics[:min(len(c.Topics), history.MaxNames)])
		e.MoreTopics = len(c.Topics) - len(e.Topics)
		return []*history.Event{e}
	}
	return done.topicsOf(broker, "the master no longer has them")
}

// removeRoutes removes a broker group from the routes of some topics.
func (d *draft) removeRoutes(broker string, topics []string) {
	lists := make(queueLists)
	for _, name := range topics {
		t := d.topic(name)
		d.replaceTopic(t, t.without(func(other string) bool { return other == broker }, lists))
	}
}

// leaveToSlaves makes topics read-only on a broker group. It also clears their declared settings, so that they take effect
// again if the master registers the topics.
func (d *draft) leaveToSlaves(broker string, topics []string) {
	entries := d.entriesOf(broker)
	for _, name := range topics {
		t := d.topic(name)
		if at, found := t.find(broker, 0); found && d.base.NeedsDrop(broker, name) {
			settings := t.Queues[at].Settings
			settings.Perm = withoutWrite(settings.Perm)
			readOnly := entries.get(QueueSettings{}, settings, t.Queues[at].Traits)
			d.replaceTopic(t, t.withQueue(at, true, readOnly, entries.lists))
		}
	}
	entries.keep()
}
