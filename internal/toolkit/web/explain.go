package web

import (
	"slices"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/explain"
	"namesrv/internal/toolkit/diagnose/findings"
)

const explainedEvents = explain.MaxEvents

// explanation says why a topic or broker does not work, and what to do. The commands "topic explain" and "broker
// explain" print the same.
type explanation struct {
	explain.Explanation
	subject string // name of the topic or broker that is explained
}

// About returns the objects that a sentence about a broker can name.
func (e explanation) About(broker string) []api.Object {
	return []api.Object{{Kind: "broker", Name: broker}, {Name: e.subject}} // without a kind, the subject is no link on its own page
}

// explainTopic explains a topic, which need not have a route. changes is its history, the newest change first.
func (v *pageRequest) explainTopic(topic string, changes []api.Event) explanation {
	found := v.Check.Input.OfTopic(v.Check.Findings, topic, v.State.LostBy(topic, ""))
	e, _ := explain.Topic(v.model, topic, v.facts(found, changes))
	return explanation{e, topic}
}

// explainBroker explains a broker group, which need not be registered. changes is its history, the newest change first.
func (v *pageRequest) explainBroker(name string, changes []api.Event) explanation {
	g := explain.GroupOf(name, v.roster().Group(name), v.model.TopicCounts()[name], &v.Check.Input)
	facts := v.facts(findings.OfBroker(v.Check.Findings, name), changes)
	return explanation{explain.Broker(g, v.model.Usage(name), facts), name}
}

func (v *pageRequest) facts(found []api.Finding, changes []api.Event) explain.Facts {
	changes = slices.Clone(changes)
	slices.Reverse(changes)
	return explain.FactsOf(v.model, v.Check.Input.ClientAddresses(), found, changes)
}
