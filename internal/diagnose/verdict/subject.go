package verdict

import (
	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/diagnose/findings"
)

// FindingsOfTopic returns those findings of a snapshot that concern a topic. The topic need not have a route.
func FindingsOfTopic(state *fsm.State, s *findings.Input, found []findings.Finding,
	name string) []api.Finding {
	topic, former := findings.Topic{Name: name}, state.LostBy(name, "")
	if t := state.Topic(name); t != nil {
		isInternal := state.SystemTopics().Has(name)
		for _, q := range t.Queues {
			queue := findings.Queue{Group: q.Broker}
			if !isInternal { // nobody should be told to spread a topic that brokers create by themselves
				queue.Read, queue.Write = q.Settings.Read, q.Settings.Write
			}
			topic.Queues = append(topic.Queues, queue)
		}
	}
	return s.OfTopic(found, topic, former)
}
