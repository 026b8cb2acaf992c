package web

import (
	"slices"

	"namesrv/admin/api"
	"namesrv/admin/explain"
	"namesrv/findings"
)

// vanishedData describes a topic or broker that does not exist now.
type vanishedData struct {
	Section     string // "topics" or "brokers"
	Text        string
	Explanation explanation // why the object is gone; empty if Findings says it
	Findings    []findings.Finding
	Unrouted    []string    // topics that have no route because the broker is gone, at most maxUnrouted
	Changes     []api.Event // last changes of the object, the newest one first
}

// vanishedTopic returns the page of a topic without a route.
func (v *visit) vanishedTopic(topic string) (*content, error) {
	changes := v.changesOf(api.EventFilter{Topic: topic, Limit: explainedEvents})
	answer, _ := explain.Topic(topic, nil, oldestFirst(changes)) // only decoding a route can fail, and this topic has none
	return v.vanished(topic, vanishedData{Section: "topics", Explanation: explanation{"bad", answer}, Findings: v.topicFindings(topic), Changes: changes,
		Text: "No broker has this topic. Producers and consumers get the answer \"No route info of this topic\"."})
}

// vanishedBroker returns the page of a broker group that is not registered.
func (v *visit) vanishedBroker(broker string) (*content, error) {
	d := vanishedData{Section: "brokers", Text: "No broker with this name is registered.",
		Changes: v.changesOf(api.EventFilter{Broker: broker, Limit: explainedEvents})}
	if d.Findings, _ = v.problemsOf("broker", broker); !slices.ContainsFunc(d.Findings, isExplained) {
		d.Explanation = explanation{"bad", explain.Broker(broker, nil, oldestFirst(d.Changes))}
	}
	for _, t := range v.State.Lost(broker) {
		if v.State.Topic(t.Name) == nil && len(d.Unrouted) < maxUnrouted {
			d.Unrouted = append(d.Unrouted, t.Name)
		}
	}
	return v.vanished(broker, d)
}

func (v *visit) vanished(name string, d vanishedData) (*content, error) {
	d.Changes = d.Changes[:min(len(d.Changes), recentChanges)]
	return &content{layout: "vanished", Title: name, Section: "/" + d.Section, Data: d}, notFound(d.Text)
}
