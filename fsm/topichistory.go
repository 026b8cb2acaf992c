package fsm

import (
	"slices"

	"namesrv/fsm/history"
)

// Relevance says whether an event concerns a topic.
type Relevance int

// Values of [Relevance].
const (
	Unrelated Relevance = iota
	PossiblyRelated
	Related
)

// FormerBrokers returns the sorted names of the groups that are not registered, and had a topic when they left.
func (s *State) FormerBrokers(topic string) []string {
	return slices.DeleteFunc(s.LostBy(topic, ""), func(broker string) bool { return s.BrokerGroup(broker) != nil })
}

// RelevanceTo returns a function that rates events for a topic. An event names only some of a large broker's topics,
// so the tables decide about the others.
func (s *State) RelevanceTo(topic string) func(*history.Event) Relevance {
	brokers := make(map[string]bool)
	for _, broker := range s.LostBy(topic, "") {
		brokers[broker] = true
	}
	if t := s.Topic(topic); t != nil {
		for _, q := range t.Queues {
			brokers[q.Broker] = true
		}
	}
	return func(e *history.Event) Relevance {
		switch {
		case e.Kind == history.Table || slices.Contains(e.Topics, topic):
			return Related
		case !e.Changes(topic):
			return Unrelated
		case brokers[e.Broker] && (e.Kind == history.Broker || e.Kind == history.Drain):
			return Related
		}
		mayHaveRemovedIt := e.Kind == history.Topic || s.IsListDropped(e.Broker)
		isUnexplained := len(brokers) == 0 && mayHaveRemovedIt
		if brokers[e.Broker] || isUnexplained {
			return PossiblyRelated
		}
		return Unrelated
	}
}
