package findings

import (
	"fmt"
	"slices"

	"namesrv/internal/util/shell"
)

// emptyBrokers finds broker groups without any of the users' topics, in a cluster that has some. RocketMQ copies no topics
// to a new broker. A group that is drained, has lost its topics, or is reserved for traces, is not new.
func emptyBrokers(in *Input) (found []Finding) {
	isTracedElsewhere := slices.ContainsFunc(in.Groups, func(g Group) bool { return g.HasTraces && in.countTopics(g.Name) > 0 })
	var templates map[string]string
	for _, g := range in.Groups {
		isOnlyForTraces := g.HasTraces && !isTracedElsewhere
		isReserved := g.Drained || isOnlyForTraces
		if g.master() == nil || isReserved || len(g.Lost) > 0 || in.countTopics(g.Name) > 0 {
			continue
		}
		if templates == nil {
			templates = in.templates()
		}
		template, hasTopics := templates[g.Cluster]
		if !hasTopics {
			continue
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("Broker %s has none of the topics of cluster %s", g.Name, g.Cluster),
			Affects: "Producers send no messages to it. RocketMQ does not copy topics to a new broker.",
			About:   about(kindBroker, g.Name),
			Fix: byHand("if it is a spare, drain it: %s", shell.Command("namesrv broker drain", g.Name)) + "\n" +
				byHand("otherwise, give it the topics and consumer groups of another broker: %s",
					shell.Command("namesrv broker add --like "+shell.Word(template), g.Name)),
			Blocks: true,
		})
	}
	return found
}

// templates returns, for each cluster that has a topic which could be spread over more brokers, the group with the most
// topics.
func (in *Input) templates() map[string]string {
	largest, skip := make(map[string]string), in.exemptTopics()
	var last *Queue // many topics share one list of queues
	for t := range in.topics() {
		if len(t.Queues) == 0 || &t.Queues[0] == last || skip[t.Name] || t.isPinned() {
			continue
		}
		last = &t.Queues[0]
		for _, q := range t.Queues {
			g := in.group(q.Group)
			canSpread := g != nil && q.Write > 0 && !q.isOrdered()
			if canSpread && in.countTopics(g.Name) > in.countTopics(largest[g.Cluster]) {
				largest[g.Cluster] = g.Name
			}
		}
	}
	return largest
}
