package fsm

import (
	"slices"
	"strings"

	"namesrv/remoting/protocol"
)

// When a producer sends to a lost topic, the broker may auto-create it with fewer queues. Consumers then cannot read
// the messages in the other queues. Such a shrunk topic stays on the list of lost topics, with its former settings.

// IsShrunk reports whether a broker group has registered a lost topic again, but with fewer read queues.
func (s *State) IsShrunk(broker, topic string) bool {
	l, isLost := s.LossOf(broker, topic)
	return isLost && l.IsShrunk()
}

// isShrunkTo reports whether a master has registered the topic again as e, which may be nil, with fewer read queues.
func (t *LostTopic) isShrunkTo(e *QueueEntry) bool {
	return e != nil && t.Declared.Read > e.Settings.Read && !e.isLeftToSlaves()
}

// hadMoreQueues reports whether a topic is on the list with more read queues than the given number.
func (l lostTopics) hadMoreQueues(topic string, read int32) bool {
	at, found := l.find(topic)
	return found && l.topics[at].Declared.Read > read
}

// takesOver reports whether a registered broker sends its first registration after it has become master.
func (op *registerOp) takesOver() bool {
	if op.known == nil || op.r.ID != masterID {
		return false
	}
	return op.known.ID != masterID || op.r.DataVersion.StateVersion > op.known.DataVersion.StateVersion
}

// loseShrunk marks the topics as lost that the registration lists with fewer read queues than their routes have.
func (op *registerOp) loseShrunk() {
	var names []string
	for t := range declaredTopics(op.r.Broker, protocol.SortedTopics(op.r.Topics), op.s.topics.Cursor()) {
		isSmaller := t.entry != nil && t.config.ReadQueueNums < t.entry.Settings.Read
		if isSmaller && op.s.canLose(op.r.Broker, t.config.Name, op.s.rules) {
			names = append(names, t.config.Name)
		}
	}
	op.d.lose(op.before, slices.Values(names), (*QueueEntry).lastKnown)
}

// awaitShrunk clears the declared settings of the read-only shrunk topics that a returning master has not listed yet.
// They stay on the list of lost topics, so a later part of a split table would otherwise count as a repetition.
func (op *registerOp) awaitShrunk() {
	if op.s.TopicsAt(op.after.Name) == 0 {
		return
	}
	var awaited []string
	for l := range op.s.Losses(op.after.Name) {
		if l.IsShrunk() && l.Entry.Settings.Perm&protocol.PermWrite == 0 {
			awaited = append(awaited, l.Name)
		}
	}
	listed := protocol.SortedTopics(op.r.Topics)
	isListed := func(name string) bool {
		_, found := slices.BinarySearchFunc(listed, name, compareName)
		return found
	}
	op.d.leaveToSlaves(op.after.Name, slices.DeleteFunc(awaited, isListed))
}

func compareName(t protocol.TopicConfig, name string) int { return strings.Compare(t.Name, name) }
