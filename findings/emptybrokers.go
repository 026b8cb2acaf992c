package findings

import (
	"fmt"
	"maps"
	"slices"
)

// emptyBrokers finds broker groups without any of the users' topics, in a cluster that has some. RocketMQ copies no topics
// to a new broker. A group that is drained, or has lost its topics, is not new.
func emptyBrokers(s *Snapshot) (found []Finding) {
	empty := make(map[string][]*Group) // by cluster
	for i := range s.Groups {
		if g := &s.Groups[i]; len(g.Brokers) > 0 && g.Brokers[0].ID == 0 && !g.Drained && len(g.Lost) == 0 && s.countTopics(g.Name) == 0 {
			empty[g.Cluster] = append(empty[g.Cluster], g)
		}
	}
	examples := s.exampleTopics(empty)
	for _, cluster := range slices.Sorted(maps.Keys(examples)) {
		var names []string
		for _, g := range empty[cluster] {
			names = append(names, g.Name)
		}
		t, q := examples[cluster].Name, examples[cluster].Queues[0]
		found = append(found, Finding{
			Title:   sentenceStart(names, len(names), "Broker %s has", "Brokers %s have") + " none of the topics of cluster " + cluster,
			Affects: "Producers send no messages there. RocketMQ does not copy topics to a new broker.",
			About:   about(kindBroker, names...),
			Fix: byHand("create each topic that should get more room, as docs/maintenance.md#add-a-broker says. For example:") + "\n" +
				fmt.Sprintf("mqadmin updateTopic -n %s %s %s -r %d -w %d\n", Word(s.ClientAddresses()), Option("-b", empty[cluster][0].Brokers[0].Address), Option("-t", t), q.Read, q.Write) +
				byHand("if it is a spare that must get no messages: %s", Command("namesrv broker drain", names[0])),
			detail: cluster,
		})
	}
	return found
}

// exampleTopics returns one topic with write queues for each of the given clusters that has any. Its Queues are those of one
// broker group of this cluster.
func (s *Snapshot) exampleTopics(clusters map[string][]*Group) map[string]Topic {
	examples := make(map[string]Topic)
	wanted := make(map[string]string) // cluster of each group whose topics can be examples
	left := make(map[string]bool)     // clusters that have topics, but no example yet
	for _, g := range s.Groups {
		if len(clusters[g.Cluster]) > 0 && s.countTopics(g.Name) > 0 {
			wanted[g.Name], left[g.Cluster] = g.Cluster, true
		}
	}
	for t := range s.topics() {
		if len(left) == 0 {
			break
		}
		for _, q := range t.Queues {
			if cluster, isWanted := wanted[q.Group]; isWanted && left[cluster] && q.Write > 0 {
				examples[cluster] = Topic{Name: t.Name, Queues: []Queue{q}}
				delete(left, cluster)
			}
		}
	}
	return examples
}
