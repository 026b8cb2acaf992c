package findings

import (
	"cmp"
	"fmt"
	"slices"
)

// Dispute describes two live brokers that take one broker ID from each other at each registration.
type Dispute struct {
	Broker    string
	ID        int64
	Addresses [2]string // sorted
}

// sameIDs finds live brokers with the same name and ID, usually from a copied configuration file.
func sameIDs(s *Snapshot) (found []Finding) {
	var all []Dispute
	for _, p := range s.answeredPeers() {
		all = append(all, p.Disputes...)
	}
	slices.SortFunc(all, func(a, b Dispute) int {
		return cmp.Or(cmp.Compare(a.Broker, b.Broker), cmp.Compare(a.ID, b.ID), slices.Compare(a.Addresses[:], b.Addresses[:]))
	})
	for _, d := range slices.Compact(all) {
		found = append(found, Finding{
			Title:   replaceHidden(fmt.Sprintf("Two live brokers claim to be %s with ID %d: %s and %s", d.Broker, d.ID, d.Addresses[0], d.Addresses[1])),
			Affects: "They replace each other in the routes, so producers and consumers may use different ones. Other findings about this broker can be wrong.",
			About:   about(kindBroker, d.Broker),
			detail:  fmt.Sprint(d),
			Fix:     byHand("stop the misconfigured broker, and give it another brokerName or brokerId; this finding clears a few minutes later"),
		})
	}
	return found
}
