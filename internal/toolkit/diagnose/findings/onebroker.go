package findings

import (
	"maps"
	"slices"

	"namesrv/admin/api"
	"namesrv/internal/util/shell"
	"namesrv/remoting/protocol"
)

// maxSpread is how many lists of queues topicsOnOneBroker remembers.
const maxSpread = 1024

// topicsOnOneBroker finds topics that exist on only one broker group, although their cluster has several. It leaves out
// topics for which this is intended, and topics with a more urgent problem, which another rule reports.
func topicsOnOneBroker(in *Input) (found []Finding) {
	clusters, groups := make(map[string]string), make(map[string]int) // cluster of each group, and number of groups of each cluster
	for _, g := range in.Groups {
		clusters[g.Name] = g.Cluster
		if in.countTopics(g.Name) > 0 { // the rule emptyBrokers reports the others
			groups[g.Cluster]++
		}
	}
	skip := in.exemptTopics()
	singleGroup := make(map[string]*Finding) // one finding per cluster, about its topics with a single broker group
	hosting := make(map[string]int, 16)      // number of broker groups that have the current topic, up to 2, by cluster
	spread := make(map[*Queue]bool)          // shared lists of queues without a cluster's only broker group
	for t := range in.topics() {
		if len(t.Queues) == 0 || spread[&t.Queues[0]] || skip[t.Name] || t.isPinned() {
			continue
		}
		if len(spread) == maxSpread {
			clear(spread)
		}
		spread[&t.Queues[0]] = true
		clear(hosting)
		single := 0 // clusters with one such group
		for _, q := range t.Queues {
			cluster := clusters[q.Group]
			switch hosting[cluster] {
			case 0:
				hosting[cluster], single = 1, single+1
			case 1:
				hosting[cluster], single = 2, single-1
			}
		}
		if single == 0 {
			continue
		}
		for _, q := range t.Queues {
			cluster := clusters[q.Group]
			isWorthSpreading := q.Write > 0 && !q.isOrdered()
			if hosting[cluster] > 1 || groups[cluster] <= 1 || !isWorthSpreading {
				continue
			}
			delete(spread, &t.Queues[0])
			if singleGroup[cluster] == nil {
				singleGroup[cluster] = &Finding{Affects: "Producers cannot send to such a topic while its only " +
					"broker is down.", detail: cluster}
			}
			if f := singleGroup[cluster]; len(f.About) == maxAbout {
				f.commands++ // only count further topics, because all clusters together can have millions
				continue
			}
			singleGroup[cluster].add(api.Object{Kind: kindTopic, Name: t.Name}, func() string { return in.extendTopicFix(t.Name, q) })
		}
	}
	for _, cluster := range slices.Sorted(maps.Keys(singleGroup)) {
		f := singleGroup[cluster]
		f.Title = sentenceStart(f.names(kindTopic), f.commands, "Topic %s is", "Topics %s are") + " on only one broker of cluster " + cluster
		found = append(found, *f)
	}
	return found
}

// isPinned reports whether the topic cannot be copied to another broker: a static topic needs a new mapping, and a
// light message queue exists wherever its parent topic receives messages. Brokers spread internal topics themselves.
func (t Topic) isPinned() bool { return t.IsStatic || t.IsInternal || protocol.IsUnlistedTopic(t.Name) }

// extendTopicFix returns the command that adds a topic, whose only queues are q, to a second broker group. It is safe to
// paste, because it asks before it moves the keys of a FIFO topic.
func (in *Input) extendTopicFix(topic string, q Queue) string {
	const guide = "docs/maintenance.md#extend-a-topic-to-another-broker"
	own := in.group(q.Group)
	at := slices.IndexFunc(in.Groups, func(g Group) bool {
		isNeighbor := own != nil && g.Cluster == own.Cluster && g.Name != own.Name
		isServing := len(g.Brokers) > 0 && g.hasMaster() && !g.Drained
		losesType := q.Traits.Type.IsSet() && in.survey().groups[g.Name].isUntyped
		return isNeighbor && isServing && !losesType && in.countTopics(g.Name) > 0
	})
	if at < 0 {
		return byHand("add %s to a second broker; this requires a writable broker in the same cluster that already "+
			"serves topics and supports the topic's message type; see %s", shell.Word(topic), guide)
	}
	return shell.Command("namesrv broker add --like "+shell.Word(q.Group)+" --topic "+shell.Word(topic), in.Groups[at].Name)
}

// exemptTopics returns the topics that topicsOnOneBroker must not report. For ordered topics, somebody has chosen the
// brokers on purpose. For the other topics in the result, another rule reports a more urgent problem, such as a dead
// broker.
func (in *Input) exemptTopics() map[string]bool {
	topics := make(map[string]bool)
	for _, o := range in.Orders {
		topics[o.Topic] = true
	}
	for i := range in.Groups {
		if g := &in.Groups[i]; in.hasLostTopics(g) {
			for _, topic := range g.Lost {
				topics[topic] = true
			}
		}
	}
	for _, d := range in.Died {
		for _, topic := range d.Topics {
			topics[topic] = true
		}
	}
	for _, names := range in.stoppedTopics() {
		for _, topic := range names {
			topics[topic] = true
		}
	}
	return topics
}
