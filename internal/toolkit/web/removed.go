package web

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm/history"
	"namesrv/internal/toolkit/diagnose/fleet"
)

// The pages also show topics that have lost their route, and brokers and topics that only the history knows.

// unroutedTopic is a topic that has no route, because its brokers are gone or have lost it.
type unroutedTopic struct {
	Name   string
	Broker string    // broker that had the topic last
	Since  time.Time // when this broker was removed; zero if unknown

	IsRegistered bool // whether the broker has returned without the topic
}

// unroutedTopics returns all topics that have no route because their brokers have died, stopped or lost them.
func (v *pageRequest) unroutedTopics() (topics []unroutedTopic) {
	seen := make(map[string]bool)
	add := func(last unroutedTopic) {
		for _, t := range v.systemTopics().LostByUsers(last.Broker) {
			if !seen[t.Name] && v.State.Topic(t.Name) == nil {
				seen[t.Name], last.Name = true, t.Name
				topics = append(topics, last)
			}
		}
	}
	groups := slices.Clone(v.roster())
	slices.SortStableFunc(groups, func(a, b fleet.Group) int { // the latest removal first
		return cmp.Or(falseFirst(a.IsRegistered(), b.IsRegistered()), timeOf(b.Removal).Compare(timeOf(a.Removal)))
	})
	for _, g := range groups {
		add(unroutedTopic{Broker: g.Name, Since: timeOf(g.Removal), IsRegistered: g.IsRegistered()})
	}
	return topics
}

// pastObjects returns the topics without a route, and then all brokers and topics in the history of changes,
// the latest change first. The result can contain duplicates, and objects that still exist.
func (v *pageRequest) pastObjects() iter.Seq[api.Object] {
	return func(yield func(api.Object) bool) {
		for _, t := range v.unroutedTopics() { // the history of changes does not name all topics of a broker with many topics
			if !yield(api.Object{Kind: "topic", Name: t.Name}) {
				return
			}
		}
		for _, e := range slices.Backward(v.State.History().All()) {
			if e.Kind == history.KV {
				continue
			}
			if e.Kind == history.Broker && !yield(api.Object{Kind: "broker", Name: e.Broker}) {
				return
			}
			for _, topic := range e.Topics {
				if !yield(api.Object{Kind: "topic", Name: topic}) {
					return
				}
			}
		}
	}
}

// pastPath returns the URL path of the page about a broker or topic that appears in the history of changes. It
// returns "" if the history contains no such name.
func (v *pageRequest) pastPath(name string) string {
	for o := range v.pastObjects() {
		if o.Name == name {
			return objectLink(o).Path
		}
	}
	return ""
}

// pastHits returns search results for brokers and topics that no longer exist, but appear in the history of changes.
func (v *pageRequest) pastHits(query string) (hits []searchHit) {
	seen := make(map[api.Object]bool)
	for o := range v.pastObjects() {
		if !containsText(o.Name, query) || seen[o] {
			continue
		}
		seen[o] = true
		if v.objectExists(o) {
			continue
		}
		if hits = append(hits, searchHit{objectLink(o), o.Kind + ", gone"}); len(hits) == maxHits {
			break
		}
	}
	return hits
}

// objectExists reports whether the replicated tables contain a broker or topic.
func (v *pageRequest) objectExists(o api.Object) bool {
	if o.Kind == "broker" {
		return v.State.BrokerGroup(o.Name) != nil
	}
	return v.State.Topic(o.Name) != nil
}

// timeOf returns the time of an event, or zero for nil.
func timeOf(e *history.Event) time.Time {
	if e == nil {
		return time.Time{}
	}
	return time.UnixMilli(e.Millis)
}
