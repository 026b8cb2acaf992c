package fsm

import (
	"iter"
	"slices"
)

// Loss is a lost topic of a broker group, together with the topic's route. A broker that restarts before it is removed
// stays in the routes of its lost topics.
type Loss struct {
	*LostTopic
	Route *Topic      // nil if no group has the topic
	Entry *QueueEntry // of the group in Route, or nil
	At    int         // position of Entry in Route.Queues
}

// IsShrunk is [State.IsShrunk] for this loss.
func (l Loss) IsShrunk() bool { return l.isShrunkTo(l.Entry) }

// HasReturned reports whether the group serves the topic again, although with fewer queues. A topic that is closed is
// still being restored.
func (l Loss) HasReturned() bool { return l.IsShrunk() && !l.Entry.Settings.IsClosed() }

// Losses is like [State.Lost], and looks up the route of each topic.
func (s *State) Losses(broker string) iter.Seq[Loss] {
	return func(yield func(Loss) bool) {
		var l Loss
		lost, routes := s.Lost(broker), s.topics.Cursor()
		for i := range lost {
			l.LostTopic = &lost[i]
			l.Route, _ = routes.Get(l.Name)
			if l.Entry, l.At = l.Route.entryOf(broker, l.At); !yield(l) {
				return
			}
		}
	}
}

// LossOf returns one of [State.Losses].
func (s *State) LossOf(broker, topic string) (l Loss, found bool) {
	lost, _ := s.lost.Get(broker)
	at, found := lost.find(topic)
	if found {
		l = Loss{LostTopic: &lost.topics[at], Route: s.Topic(topic)}
		l.Entry, l.At = l.Route.entryOf(broker, 0)
	}
	return l, found
}

// IsServed reports whether the route of a topic contains a broker group that has not lost the topic, or to which it has
// returned.
func (s *State) IsServed(topic string) bool {
	t := s.Topic(topic)
	return t != nil && slices.ContainsFunc(t.Queues, func(q *QueueEntry) bool {
		l, isLost := s.LossOf(q.Broker, topic)
		switch {
		case !isLost:
			return true
		case s.rules.knowsPlaceholders:
			return l.HasReturned()
		}
		return l.IsShrunk()
	})
}
