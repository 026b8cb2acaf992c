package findings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"namesrv/internal/util/shell"
)

// sameIDs finds live brokers with the same name and ID, usually from a copied configuration file.
func sameIDs(in *Input) (found []Finding) {
	type identity struct {
		broker string
		id     int64
	}
	claims := make(map[identity][]string)
	for _, p := range in.respondingPeers() {
		for _, d := range p.Disputes {
			who := identity{d.Broker, d.ID}
			claims[who] = append(claims[who], d.Addresses[:]...)
		}
	}
	byName := func(a, b identity) int { return cmp.Or(cmp.Compare(a.broker, b.broker), cmp.Compare(a.id, b.id)) }
	for _, who := range slices.SortedFunc(maps.Keys(claims), byName) {
		addresses := slices.Compact(slices.Sorted(slices.Values(claims[who])))
		found = append(found, Finding{
			Title: shell.ReplaceHidden(fmt.Sprintf("%d live brokers claim to be %s with ID %d: %s",
				len(addresses), who.broker, who.id, joinNames(addresses))),
			Affects: "They replace each other in the routes, so producers and consumers may use different ones. Other findings about this broker can be wrong.",
			About:   about(kindBroker, who.broker),
			detail:  fmt.Sprint(who),
			Fix: byHand("stop all but one of them, and give each its own brokerName or brokerId; " +
				"this finding clears a few minutes later"),
		})
	}
	return found
}
