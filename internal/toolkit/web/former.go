package web

import (
	"iter"
	"slices"

	"namesrv/fsm"
)

// Viewers often filter a list for something that has just disappeared from it. These functions fill table.Former.

// deletedTopics returns the deleted topics whose names contain a text, the latest deletion first.
func deletedTopics(state *fsm.State, text string) (hits []searchHit) {
	if text == "" {
		return nil
	}
	for _, t := range slices.Backward(slices.Collect(state.DeletedTopics())) {
		if containsText(t.Name, text) && state.Topic(t.Name) == nil && state.StaysDeleted(t) {
			if hits = append(hits, searchHit{linkTo("topics", t.Name), "topic, deleted"}); len(hits) == maxHits {
				break
			}
		}
	}
	return hits
}

// formerBrokers returns the groups that match a text only in the history, and not by their rows.
func formerBrokers(state *fsm.State, text string, rows []brokerRow) (hits []searchHit) {
	if text == "" {
		return nil
	}
	seen := make(map[string]bool)
	for _, r := range rows {
		seen[r.Name] = brokerTable.matches(r, text)
	}
	for broker, kind := range brokersInHistory(state, text) {
		if !seen[broker] && len(hits) < maxHits {
			seen[broker] = true
			hits = append(hits, searchHit{linkTo("brokers", broker), kind})
		}
	}
	return hits
}

// brokersInHistory returns the groups of the events whose broker name or address contains a text, the latest event
// first, each with a description for a searchHit.
func brokersInHistory(state *fsm.State, text string) iter.Seq2[string, string] {
	return func(yield func(broker, kind string) bool) {
		for _, e := range slices.Backward(slices.Concat(state.History().All(), state.Died())) {
			matches := containsText(e.Broker, text) || containsText(e.Address, text)
			if e.Broker == "" || !matches {
				continue
			}
			kind := "broker, former address"
			if state.BrokerGroup(e.Broker) == nil {
				kind = "broker, gone"
			}
			if !yield(e.Broker, kind) {
				return
			}
		}
	}
}
