package web

import (
	"time"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/fleet"
)

// notFoundData describes a topic or broker that does not exist now.
type notFoundData struct {
	Section     string // "topics" or "brokers"
	Text        string
	Explanation explanation
	Similar     []string     // existing topics with a similar name
	Clients     *clientsData // clients that have asked for the topic; nil for a broker
	Members     *memberList  // of a broker group; nil if none is known
	Topics      *topicList   // topics that the broker had; nil if there are none
	Changes     []changeRow  // last changes of the object, the newest one first
}

func (d notFoundData) page(name string) (*pageContent, error) {
	return &pageContent{layout: "vanished", Title: name, Section: "/" + d.Section, Data: d}, notFound(d.Text)
}

// vanishedTopic returns the page of a topic without a route.
func (v *pageRequest) vanishedTopic(topic string) (*pageContent, error) {
	changes := v.changesOf(api.EventFilter{Topic: topic, Limit: explainedEvents})
	d := notFoundData{Section: "topics", Explanation: v.explainTopic(topic, changes), Changes: v.recent(changes),
		Text: "No broker has this topic. Producers and consumers get the error \"No route info of this topic\".", Similar: v.similarTopics(topic)}
	if v.isSystemTopic(topic) {
		d.Text = "No broker has this system topic."
	}
	if v.Status.Alone != nil {
		d.Text = "This peer has no record of a live broker with this topic. " +
			"Producers and consumers get the last committed route, or an error."
		if len(changes) == 0 {
			d.Explanation.Conclusion = "Other peers may know this topic. Query them, or wait until this peer has a leader."
		}
	}
	d.Clients = v.clientsOf(topic, maxAskers)
	return d.page(topic)
}

// vanishedBroker returns the page of a broker group that is not registered.
func (v *pageRequest) vanishedBroker(broker string) (*pageContent, error) {
	changes := v.changesOf(api.EventFilter{Broker: broker, Limit: explainedEvents})
	d := notFoundData{Section: "brokers", Text: "No broker with this name is registered.", Changes: v.recent(changes),
		Explanation: v.explainBroker(broker, changes), Topics: v.lostTopicsOf(broker),
		Members: membersOf(v, v.roster().Group(broker))}
	if v.State.IsListDropped(broker) {
		d.Text += " Its former topics are unknown, because the lists of lost topics are full."
	}
	return d.page(broker)
}

// lostTopicsOf returns the topics that a broker had when it was removed, or nil if there were none.
func (v *pageRequest) lostTopicsOf(broker string) *topicList {
	var since time.Time // zero if the broker was stopped on purpose
	if g := v.roster().Group(broker); g != nil && g.State == fleet.Died {
		since = timeOf(g.Removal)
	}
	var unrouted []unroutedTopic
	var elsewhere []string
	for _, t := range v.systemTopics().LostByUsers(broker) {
		if v.State.Topic(t.Name) == nil {
			unrouted = append(unrouted, unroutedTopic{Name: t.Name, Broker: broker, Since: since})
		} else {
			elsewhere = append(elsewhere, t.Name)
		}
	}
	if len(unrouted)+len(elsewhere) == 0 {
		return nil
	}
	return new(v.topicList(unrouted, v.topicsNamed(elsewhere)))
}
