package web

import (
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/findings"
)

const (
	recentChanges = 8    // number of changes on a page that also shows other data
	maxChanges    = 5000 // maximum number of changes that a viewer can look through
)

// changesOf returns the changes that a filter selects, the newest one first.
func (v *visit) changesOf(f api.EventFilter) []api.Event {
	changes := v.source.NewEvents(f).Events
	slices.Reverse(changes)
	return changes
}

// recent returns the first changes of a list, for a page that also shows other data.
func (v *visit) recent(changes []api.Event) []api.Event {
	return v.withUserTopicsFirst(changes[:min(len(changes), recentChanges)])
}

type changesData struct {
	*table[api.Event]
	Object string // name of the topic or broker whose changes the page shows; "" if it shows all
}

var changeTable = tableSpec[api.Event]{
	state: func(e api.Event) condition { return condition{Word: e.Kind} },
	matches: func(e api.Event, text string) bool {
		contains := func(s string) bool { return containsText(s, text) }
		return contains(e.Title) || contains(e.Why) || contains(e.Client) || slices.ContainsFunc(e.Topics, contains)
	}}

func (v *visit) changes() (*content, error) {
	topic, broker := v.query.Get("topic"), v.query.Get("broker")
	all := v.changesOf(api.EventFilter{Topic: topic, Broker: broker, Limit: maxChanges})
	d := changesData{table: changeTable.of(v, slices.Values(all)), Object: topic + broker}
	d.Rows = v.withUserTopicsFirst(d.Rows)
	return &content{Title: "Changes", Section: "/changes", Data: d}, nil
}

// changedObjects returns the brokers, peers and topics that an event is about. The page uses them to turn names in the
// title of the event into links.
func changedObjects(e api.Event) (about []findings.Object) {
	about = []findings.Object{{Kind: "broker", Name: e.Broker}, {Kind: "peer", Name: e.Member}}
	for _, topic := range e.Topics {
		about = append(about, findings.Object{Kind: "topic", Name: topic})
	}
	return about
}

// changedTopics contains the topics that a page lists below an event.
type changedTopics struct {
	Shown []string
	More  int // number of topics that are not shown
}

// topicsOfChange returns the topics that a page lists below an event. It returns nil if there are none, or if the title
// of the event already names the only one.
func topicsOfChange(e api.Event) *changedTopics {
	const most = 3
	if len(e.Topics) == 0 || len(e.Topics) == 1 && strings.Contains(e.Title, e.Topics[0]) {
		return nil
	}
	shown, more := e.FirstTopics(most)
	return &changedTopics{shown, more}
}

// causeText says why something changed, which program asked for it, and at which peer.
func causeText(e api.Event) string {
	parts := []string{e.Why}
	if e.Client != "" {
		by := "by " + e.Client
		if e.Program != "" {
			by += " (" + e.Program + ")"
		}
		parts = append(parts, by)
	}
	if e.Peer != "" {
		parts = append(parts, "at "+e.Peer)
	}
	return text(strings.Join(parts, " · "))
}
