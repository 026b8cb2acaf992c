package findings

import (
	"fmt"
	"slices"

	"namesrv/internal/peerreport"
	"namesrv/internal/util/shell"
)

// refusingBrokers finds broker groups that refuse requests of the peers. Nobody else sees this, because brokers also ask
// for the content of each notice, a few seconds later.
func refusingBrokers(in *Input) (found []Finding) {
	type refused struct {
		peer string
		peerreport.BrokerRefusal
	}
	byAddress := make(map[string][]refused)
	for _, p := range in.respondingPeers() {
		for _, r := range p.RefusedBy {
			byAddress[r.Address] = append(byAddress[r.Address], refused{p.ID, r})
		}
	}
	for _, g := range in.Groups {
		var all []refused
		var peers []string
		for _, b := range g.Brokers {
			all = append(all, byAddress[b.Address]...)
		}
		if len(all) == 0 {
			continue
		}
		first := all[0]
		for _, r := range all {
			if r.Key == first.Key && r.LacksRight == first.LacksRight && !slices.Contains(peers, r.peer) { // the others need another fix
				peers = append(peers, r.peer)
			}
		}
		f := Finding{
			Title: shell.ReplaceHidden(fmt.Sprintf("Broker %s at %s refuses requests from %s: %s",
				g.Name, first.Address, joinNames(peers), first.Remark)),
			Affects: "Restoring topics can fail, and a slave may be slow to take over as acting master.",
			About:   append(about(kindBroker, g.Name), about(kindPeer, peers...)...),
			Fix:     brokerRefusalFix(first.BrokerRefusal),
		}
		if g.IsElected {
			f.Affects = "A planned master switch can lose acknowledged messages, a failover takes up to 5 s longer, " +
				"and restoring topics can fail."
		}
		found = append(found, f)
	}
	return found
}

func brokerRefusalFix(r peerreport.BrokerRefusal) string {
	switch {
	case r.Key == "":
		return byHand("create an access key and a matching ACL user on the broker, " +
			"then restart all peers with --broker-access-key NAME: see docs/reference/access.md")
	case r.LacksRight:
		return byHand("give the user %s permission for request code %d on the broker: "+
			"see docs/reference/access.md. This finding clears when such a request succeeds, or after an hour", r.Key, r.Code)
	}
	return byHand("create ACL user %s on the broker, with the secret from --access-keys-file: "+
		"see docs/reference/access.md. The peers retry every minute", r.Key)
}
