package findings

import (
	"cmp"
	"fmt"
	"slices"

	"namesrv/internal/peerreport"
	"namesrv/internal/settings"
	"namesrv/internal/util/shell"
)

// refusedRegistrations reports each broker once, although it registers at all peers.
func refusedRegistrations(in *Input) (found []Finding) {
	var all []peerreport.RefusedRegistration
	for _, p := range in.respondingPeers() {
		all = append(all, p.RefusedRegistrations...)
	}
	compare := func(a, b peerreport.RefusedRegistration) int {
		return cmp.Or(cmp.Compare(a.Broker, b.Broker), cmp.Compare(a.Addr, b.Addr))
	}
	slices.SortStableFunc(all, compare)
	for _, r := range slices.CompactFunc(all, func(a, b peerreport.RefusedRegistration) bool { return compare(a, b) == 0 }) {
		g, affects := in.group(r.Broker), "It is not in the routes, so clients do not find its topics there."
		if g != nil && slices.ContainsFunc(g.Brokers, func(b Broker) bool { return b.Address == r.Addr }) {
			affects = "Changes to its topics do not reach the routes, and it can be removed from them."
		}
		found = append(found, Finding{
			Title:   shell.ReplaceHidden(fmt.Sprintf("The registration of broker %s at %s is refused", r.Broker, r.Addr)),
			Affects: shell.ReplaceHidden(fmt.Sprintf("%s Cause: %s.", affects, r.Remark)),
			About:   about(kindBroker, r.Broker), detail: fmt.Sprintf("%q %q", r.Broker, r.Addr),
			Fix:    in.registrationFix(r) + "\n" + byHand("the broker registers again within 30 s by default"),
			Blocks: g == nil,
		})
	}
	return found
}

func (in *Input) registrationFix(r peerreport.RefusedRegistration) string {
	switch {
	case r.Limit == settings.MaxTableBytes:
		return in.tablesFix()
	case r.Limit != settings.MaxTopics:
		return byHand("correct the configuration of %s, and restart it", r.Broker)
	case in.MaxTopics >= settings.HighestMaxTopics:
		return byHand("delete topics on %s, or move them to other brokers: the limit cannot be raised further", r.Broker)
	}
	// Decoding ends at the limit, so the number of topics is unknown.
	raised := min(max(2*in.MaxTopics, settings.DefaultMaxTopics), settings.HighestMaxTopics)
	return byHand("unless %s has created these topics by mistake, raise the limit:", r.Broker) + "\n" +
		fmt.Sprintf("namesrv config set %s=%d", settings.MaxTopics, raised)
}

// refusalOf returns why the registrations of a broker group are refused, or nil.
func refusalOf(in *Input, broker string) *peerreport.RefusedRegistration {
	for _, p := range in.respondingPeers() {
		for i, r := range p.RefusedRegistrations {
			if r.Broker == broker {
				return &p.RefusedRegistrations[i]
			}
		}
	}
	return nil
}
