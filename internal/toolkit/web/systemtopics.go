package web

import (
	"slices"

	"namesrv/fsm"
)

// Brokers create some topics by themselves, the system topics. The pages list them after the user's topics, and leave them
// out of all counts, so that a count is the number of rows to which it leads.

func (v *pageRequest) systemTopics() *fsm.SystemTopics {
	if v.system == nil {
		v.system = new(v.State.SystemTopics())
	}
	return v.system
}

func (v *pageRequest) isSystemTopic(topic string) bool { return v.systemTopics().Has(topic) }

// userTopicsFirst returns a copy of a list of topics, with the system topics at its end.
func (v *pageRequest) userTopicsFirst(topics []string) []string {
	return slices.SortedStableFunc(slices.Values(topics), func(a, b string) int { return falseFirst(v.isSystemTopic(a), v.isSystemTopic(b)) })
}
