package web

import (
	"slices"

	"namesrv/admin/api"
	"namesrv/admin/explain"
	"namesrv/findings"
	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// explainedEvents is how many of the latest changes a page searches for the reason why a topic or broker does not work.
const explainedEvents = 20

// maxExplained is the maximum number of problems in an explanation. A topic that is on many brokers can have more.
const maxExplained = 8

// explanation says why a topic or broker does not work, and what to do. The commands "topic explain" and "broker
// explain" print the same.
type explanation struct {
	Color string // class in style.css: warn or bad
	explain.Explanation
	subject string // name of the topic or broker that is explained
}

// About returns the objects that a sentence about a broker can name.
func (e explanation) About(broker string) []findings.Object {
	return []findings.Object{{Kind: "broker", Name: broker}, {Name: e.subject}} // without a kind, the subject is no link on its own page
}

// explainTopic explains the problems of a topic that has a route. The second argument is the history of this topic, the
// newest change first.
func (v *visit) explainTopic(t *fsm.Topic, changes []api.Event, color string) explanation {
	var route protocol.TopicRoute
	for _, q := range t.Queues {
		perm := q.Settings.Perm
		if v.State.IsDrained(q.Broker) {
			perm &^= permWrite
		}
		route.Queues = append(route.Queues, protocol.QueueData{BrokerName: q.Broker, Write: q.Settings.Write, Perm: perm})
		route.Brokers = append(route.Brokers, protocol.BrokerData{Name: q.Broker, Addrs: v.State.Broker(q.Broker).Addrs})
	}
	e, _ := explain.Topic(t.Name, route.AppendJSON(nil, protocol.Standard), oldestFirst(changes), explain.Groups{IsDrained: v.State.IsDrained}) // ignore the error, because the route is valid JSON
	e.Answer = ""                                                                                                                               // the page itself says whether producers can send
	e.Problems = e.Problems[:min(len(e.Problems), maxExplained)]
	return explanation{color, e, t.Name}
}

// explainBroker explains the problem of a registered broker group. The result is empty if there is none. The second
// argument is the history of this group, the newest change first.
func (v *visit) explainBroker(g *fsm.BrokerGroup, changes []api.Event) explanation {
	topics := v.counts[g.Name]
	if v.State.IsDrained(g.Name) {
		topics.Write = 0
	}
	var brokers []api.Broker
	for _, a := range g.Addrs {
		brokers = append(brokers, api.Broker{Name: g.Name, ID: a.ID, Address: a.Addr, Topics: topics.All, WriteTopics: topics.Write, Drained: v.State.IsDrained(g.Name)})
	}
	return explanation{"warn", explain.Explanation{Problems: explain.Broker(g.Name, brokers, oldestFirst(changes)).Problems}, g.Name}
}

func oldestFirst(changes []api.Event) []api.Event {
	changes = slices.Clone(changes)
	slices.Reverse(changes)
	return changes
}

// isExplained reports whether the explanation of a topic or broker already contains a problem. The page must not show
// it a second time.
func isExplained(f findings.Finding) bool {
	return slices.Contains([]string{"broker-died", "broker-read-only", "no-master"}, f.Rule)
}

// topicFindings returns the problems that the page of a topic lists. It leaves out those that another part of the page
// shows.
func (v *visit) topicFindings(topic string) (found []findings.Finding) {
	for _, f := range v.about[findings.Object{Kind: "topic", Name: topic}] {
		if !isExplained(f) && f.Rule != oneBrokerOnly {
			found = append(found, f)
		}
	}
	return found
}

// oneBrokerOnly is the name of the rule that finds topics with a single broker.
const oneBrokerOnly = "one-broker-only"

// oneBrokerOnly applies the rule one-broker-only to a single topic, for the page of this topic. The finding about all
// topics also contains shell commands for other topics.
func (v *visit) oneBrokerOnly(t *fsm.Topic) []findings.Finding {
	at := slices.IndexFunc(v.Check.Findings, func(f findings.Finding) bool { return f.Rule == oneBrokerOnly })
	if at < 0 || v.State.IsInternal(t) {
		return nil
	}
	s := v.Check.Snapshot
	s.Topics = func(yield func(findings.Topic) bool) {
		only := findings.Topic{Name: t.Name}
		for _, q := range t.Queues {
			only.Queues = append(only.Queues, findings.Queue{Group: q.Broker, Read: q.Settings.Read, Write: q.Settings.Write})
		}
		yield(only)
	}
	found := findings.TopicsOnOneBroker(&s)
	for i := range found {
		found[i].Rule, found[i].Since = oneBrokerOnly, v.Check.Findings[at].Since
	}
	return found
}
