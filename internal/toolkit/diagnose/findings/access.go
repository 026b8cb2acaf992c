package findings

import (
	"fmt"
	"slices"
	"strings"

	"namesrv/internal/peerreport"
	"namesrv/internal/util/shell"
)

// denialOf returns why a peer refuses a broker, or nil if none does.
func (in *Input) denialOf(broker string) *peerreport.DeniedCaller {
	for _, p := range in.respondingPeers() {
		if at := slices.IndexFunc(p.Denied, func(d peerreport.DeniedCaller) bool { return d.Enforced && d.Broker == broker }); at >= 0 {
			return &p.Denied[at]
		}
	}
	return nil
}

// policiesWithoutReaders finds an access policy that has forgotten producers and consumers. Rules for brokers and
// administrators may let them in, so it is only a risk until a peer refuses one.
func policiesWithoutReaders(in *Input) []Finding {
	var ids []string
	isBroken := false
	for _, p := range in.respondingPeers() {
		if p.NoReaders {
			ids = append(ids, p.ID)
			isBroken = isBroken || slices.ContainsFunc(p.Denied, func(d peerreport.DeniedCaller) bool { return d.Enforced && d.IsClient })
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return []Finding{{
		Title:   "The access policy has no rule for producers and consumers",
		Affects: "Clients get no routes unless they happen to match a rule for brokers or administrators.",
		About:   about(kindPeer, ids...),
		Fix: byHand("save the policy: namesrv access show > new-policy.yaml") + "\n" +
			byHand("add the rule \"- role: read\", then run: namesrv access apply - < new-policy.yaml") + "\n" +
			byHand("to allow only some clients, restrict the rule, for example {role: read, from: 10.0.0.0/8}"),
		Blocks: true, Broken: isBroken, reach: everything, detail: "policy",
	}}
}

// deniedCallers finds callers that lack a role. Their own programs hide the refusal: a broker prints "boot success", and
// a producer reports a missing route.
func deniedCallers(in *Input) (found []Finding) {
	var order []peerreport.DeniedCaller
	peers := make(map[peerreport.DeniedCaller][]string)
	for _, p := range in.respondingPeers() {
		for _, d := range p.Denied {
			if len(peers[d]) == 0 {
				order = append(order, d)
			}
			if n := len(peers[d]); n == 0 || peers[d][n-1] != p.ID {
				peers[d] = append(peers[d], p.ID)
			}
		}
	}
	for _, d := range order {
		f := Finding{About: about(kindPeer, peers[d]...), Fix: byHand("if you know this caller, %s", d.Remedy), detail: d.Caller + " " + d.Why,
			Affects: "Its requests fail, and its own logs may not show why."}
		verb := "is refused"
		if d.Broker != "" {
			f.About = append(about(kindBroker, d.Broker), f.About...)
			f.Affects = "While this caller is refused, it cannot register, and clients get no route to it."
			if in.group(d.Broker) != nil {
				f.Affects = "If this caller is the registered broker, that broker is removed from the routes when it times out."
			}
		}
		switch {
		case !d.Enforced:
			verb, f.Affects = "would be refused", "Nothing yet, because the policy is in report mode."
		case d.Broker != "":
			f.Blocks = in.group(d.Broker) == nil // a stranger can use the name of a broker that works
		case d.IsClient:
			f.Blocks, f.reach = true, oneClient
		}
		f.Title = shell.ReplaceHidden(fmt.Sprintf("%s %s by %s: %s", d.Caller, verb, strings.Join(peers[d], ", "), d.Why))
		found = append(found, f)
	}
	return found
}

// ignoredPolicies finds a policy file that was added after the cluster was founded. Its operator believes that the client
// port is closed. One finding names all peers, because one command fixes it for the cluster.
func ignoredPolicies(in *Input) []Finding {
	var ids []string
	var file string
	for _, p := range in.respondingPeers() {
		if p.IgnoredPolicy != "" {
			ids, file = append(ids, p.ID), p.IgnoredPolicy
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return []Finding{{
		Title:   "Access control is off, because --access-policy-file applies only to a new cluster",
		Affects: "Callers that the file would refuse can register brokers and change data.",
		About:   about(kindPeer, ids...),
		Fix: byHand("first restart any peer that has no --admin-token-file with one") + "\n" +
			byHand("to enforce the policy, which locks out all other callers, run on peer %s: %s",
				ids[len(ids)-1], shell.Command("namesrv access apply", file)) + "\n" +
			byHand("to leave access control off, restart the peers without --access-policy-file"),
	}}
}

// differentKeys finds peers whose --access-keys-file has other keys than those of the other peers.
func differentKeys(in *Input) (found []Finding) {
	_, others := mostFrequent(in.respondingPeers(), func(p *Peer) string { return p.AccessKeys })
	for _, p := range others {
		found = append(found, Finding{
			Title:   fmt.Sprintf("Peer %s has different access keys from the other peers", p.ID),
			Affects: "A broker or tool with a key can be refused, depending on which peer it connects to.",
			About:   about(kindPeer, p.ID),
			Fix:     byHand("give all peers the same --access-keys-file; each peer reloads the file within a second"),
		})
	}
	return found
}
