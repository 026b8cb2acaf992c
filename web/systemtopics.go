package web

import (
	"slices"

	"namesrv/remoting/protocol"
)

// Brokers create some topics by themselves, the system topics. The pages list them after the user's topics, and leave them
// out of all counts, so that a count is the number of rows to which it leads.

// isSystemTopic is like fsm.State.IsInternal, but also works for a topic that has no route.
func (v *visit) isSystemTopic(topic string) bool {
	if v.ownNames == nil {
		v.ownNames = make(map[string]bool)
		for g := range v.State.Brokers() {
			v.ownNames[g.Name], v.ownNames[g.Cluster] = true, true
		}
		for _, e := range v.State.Died() {
			v.ownNames[e.Broker] = true
		}
	}
	return v.ownNames[topic] || protocol.IsSystemTopic(topic)
}

// userTopicsFirst returns a copy of a list of topics, with the system topics at its end.
func (v *visit) userTopicsFirst(topics []string) []string {
	return slices.SortedStableFunc(slices.Values(topics), func(a, b string) int { return falseFirst(v.isSystemTopic(a), v.isSystemTopic(b)) })
}

// userTopics contains the numbers of the user's topics that have a route.
type userTopics struct {
	all      int
	byBroker map[string]int
}

func (v *visit) userTopics() *userTopics {
	if v.users != nil {
		return v.users
	}
	v.users = &userTopics{byBroker: make(map[string]int)}
	for t := range v.State.Topics() {
		if !v.isSystemTopic(t.Name) {
			v.users.all++
			for _, q := range t.Queues {
				v.users.byBroker[q.Broker]++
			}
		}
	}
	return v.users
}
