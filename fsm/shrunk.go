package fsm

import (
	"slices"

	"namesrv/remoting/protocol"
)

// When a producer sends to a lost topic, the broker may auto-create it with fewer queues. Consumers then cannot read
// the messages in the other queues. Such a shrunk topic stays on the list of lost topics, with its former settings.

// IsShrunk reports whether a broker group has registered a lost topic again, but with fewer read queues.
func (s *State) IsShrunk(broker, topic string) bool {
	lost, _ := s.lost.Get(broker)
	e, _ := s.Topic(topic).entryOf(broker, 0)
	return e != nil && lost.hadMoreQueues(topic, e.Settings.Read) && !s.IsLeftToSlaves(broker, topic)
}

// hadMoreQueues reports whether a topic is on the list with more read queues than the given number.
func (l lostTopics) hadMoreQueues(topic string, read int32) bool {
	at, found := l.find(topic)
	return found && l.topics[at].Declared.Read > read
}

// takesOver reports whether a registered broker sends its first registration after it has become master.
func (g *registering) takesOver() bool {
	if g.known == nil || g.r.ID != masterID {
		return false
	}
	return g.known.ID != masterID || g.r.DataVersion.StateVersion > g.known.DataVersion.StateVersion
}

// loseShrunk marks the topics as lost that the registration lists with fewer read queues than their routes have.
func (g *registering) loseShrunk() {
	var names []string
	for t := range declaredTopics(g.r.Broker, protocol.SortedTopics(g.r.Topics), g.s.topics.Cursor()) {
		isSmaller := t.entry != nil && t.config.ReadQueueNums < t.entry.Settings.Read
		if isSmaller && g.s.canLose(g.r.Broker, t.config.Name, g.s.rules) {
			names = append(names, t.config.Name)
		}
	}
	g.d.lose(g.before, slices.Values(names), (*QueueEntry).lastKnown)
}
