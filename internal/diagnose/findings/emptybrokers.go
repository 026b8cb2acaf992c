package findings

import (
	"fmt"
	"slices"
	"strings"
)

// emptyBrokers finds broker groups without any of the users' topics, in a cluster that has some. RocketMQ copies no topics
// to a new broker. A group that is drained, has lost its topics, or is reserved for traces, is not new.
func emptyBrokers(s *Input) (found []Finding) {
	isTracedElsewhere := slices.ContainsFunc(s.Groups, func(g Group) bool { return g.HasTraces && s.countTopics(g.Name) > 0 })
	var examples map[string]Topic
	for _, g := range s.Groups {
		if len(g.Brokers) == 0 || g.Brokers[0].ID != 0 || g.Drained || len(g.Lost) > 0 || g.HasTraces && !isTracedElsewhere || s.countTopics(g.Name) > 0 {
			continue
		}
		if examples == nil {
			examples = s.exampleTopics()
		}
		t, hasTopics := examples[g.Cluster]
		if !hasTopics {
			continue
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("Broker %s has none of the topics of cluster %s", g.Name, g.Cluster),
			Affects: "Producers send no messages to it. RocketMQ does not copy topics to a new broker.",
			About:   about(kindBroker, g.Name),
			Fix:     s.addBrokerFix(g, t),
			Blocks:  true,
		})
	}
	return found
}

// addBrokerFix returns the steps that give a new broker group its topics. The undrain is a comment, so that pasting all
// lines cannot let producers reach the new queues before consumers do.
func (s *Input) addBrokerFix(g Group, example Topic) string {
	create := s.topicUpdate(&g, example.Name, example.Queues[0])
	create.Queue.Perm = 0 // the source may be read-only
	return strings.Join([]string{
		byHand("drain the broker before adding topics, so that consumers do not miss messages; " +
			"see docs/maintenance.md#add-a-broker"),
		Command("namesrv broker drain", g.Name),
		byHand("unless the broker is a spare, create each topic that it should serve, " +
			"with the correct message type. For example:"),
		create.step(),
		keyWarningLine(s.survey().keyed[g.Cluster]) +
			byHand("once all consumer groups have rebalanced onto the new queues, "+
				"make them writable: %s", Command("namesrv broker undrain", g.Name)),
	}, "\n")
}

// exampleTopics returns a topic of each cluster that could be spread over more brokers. Its Queues are those of one
// broker group of this cluster.
func (s *Input) exampleTopics() map[string]Topic {
	examples, skip := make(map[string]Topic), s.exemptTopics()
	var last *Queue // many topics share one list of queues
	for t := range s.topics() {
		if len(t.Queues) == 0 || &t.Queues[0] == last || skip[t.Name] || t.isPinned() {
			continue
		}
		last = &t.Queues[0]
		for _, q := range t.Queues {
			if g := s.group(q.Group); g != nil && q.Write > 0 && !q.isOrdered() && examples[g.Cluster].Queues == nil {
				examples[g.Cluster] = Topic{Name: t.Name, Queues: []Queue{q}}
			}
		}
	}
	return examples
}
