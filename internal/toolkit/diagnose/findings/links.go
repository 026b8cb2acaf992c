package findings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/internal/util/shell"
)

// brokenLinks finds pairs of peers that run, and of which at least one cannot reach the other. A connection needs packets
// in both directions, so the peers cannot tell which direction loses them.
func brokenLinks(in *Input) (found []Finding) {
	responded := in.respondingPeers()
	for i, a := range responded {
		for _, b := range responded[i+1:] {
			if a.cannotReach(b) {
				found = append(found, in.linkFinding(a, b))
			} else if b.cannotReach(a) {
				found = append(found, in.linkFinding(b, a))
			}
		}
	}
	return found
}

func (p *Peer) cannotReach(other *Peer) bool { return p.BrokenLinks[other.ID] != "" }

// reachesNoLeader reports whether the peer is isolated because no leader answers it.
func (p *Peer) reachesNoLeader() bool {
	return p.Isolation != nil && p.Isolation.Cause == api.CauseNoLeader
}

// linkFinding describes a link on which the requests of the first peer fail.
func (in *Input) linkFinding(from, to *Peer) Finding {
	ids := []string{min(from.ID, to.ID), max(from.ID, to.ID)}
	f := Finding{
		Title:   fmt.Sprintf("The link between %s and %s is broken, although both are running", ids[0], ids[1]),
		Affects: "While one of them is the leader, the other cannot commit writes.",
		About:   about(kindPeer, ids...),
		detail:  strings.Join(ids, " "),
	}
	if !from.Learner && !to.Learner {
		f.Affects += " They cannot vote for each other."
	}
	if in.addressProblem(to) != "" {
		f.Follows, f.Fix = api.RulePeerAddress, addressStep(to.ID)
		return f
	}
	if from.failsToAuthenticate(to) || to.failsToAuthenticate(from) {
		f.Follows, f.Fix = api.RulePeerUntrusted, authenticationStep(to.ID)
		return f
	}
	steps := []string{
		byHand("allow traffic between %s (%s) and %s (%s), in both directions: check firewalls and routes", from.ID, from.Address, to.ID, to.Address),
		byHand("peer %s reports: %s", from.ID, from.BrokenLinks[to.ID]),
	}
	if hub := in.voterWithAllLinks(); hub != nil && (from.reachesNoLeader() || to.reachesNoLeader()) && !in.hasNoLeader() {
		steps = append(steps, byHand("until the link is fixed, transfer leadership to %s, "+
			"which can reach all peers. Run on %s:", hub.ID, hub.ID), shell.Command("namesrv cluster transfer", hub.ID))
	}
	f.Fix = strings.Join(steps, "\n")
	return f
}

// voterWithAllLinks returns a voter that is not isolated and has no broken link, or nil if there is none.
func (in *Input) voterWithAllLinks() *Peer {
	responded := in.respondingPeers()
	for _, p := range responded {
		isCutOff := func(other *Peer) bool { return p.cannotReach(other) || other.cannotReach(p) }
		if !p.Learner && p.Isolation == nil && !slices.ContainsFunc(responded, isCutOff) {
			return p
		}
	}
	return nil
}

// narrowLinks finds links that lose large packets. The peer at the other end may seem to be down, because its report is large.
func narrowLinks(in *Input) []Finding {
	var pairs []string
	count := make(map[string]int)
	for _, p := range in.respondingPeers() {
		for _, other := range p.NarrowLinks {
			if pair := min(p.ID, other) + " and " + max(p.ID, other); !slices.Contains(pairs, pair) {
				pairs = append(pairs, pair)
				count[p.ID]++
				count[other]++
			}
		}
	}
	if len(pairs) == 0 {
		return nil
	}
	slices.Sort(pairs)
	ids := slices.SortedFunc(maps.Keys(count), func(a, b string) int { return cmp.Or(count[b]-count[a], strings.Compare(a, b)) })
	return []Finding{{
		Title:   "Large packets are lost between " + strings.Join(pairs, ", and between "),
		Affects: "Heartbeats get through, but writes do not. A peer behind such a link is isolated and can appear to be down.",
		About:   about(kindPeer, ids...),
		Fix: byHand("compare the MTU of the interfaces, tunnels and switches along the path, starting at %s, "+
			"and allow ICMP. To test the path, run on that host: ping -M do -s 1472 OTHER_HOST", ids[0]),
		detail: "mtu",
	}}
}

// failingLookups finds peers that resolve the names of others slowly or not at all.
func failingLookups(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		problem, follows := in.lookupProblem(p)
		if problem == "" {
			continue
		}
		found = append(found, Finding{
			Title: fmt.Sprintf("DNS lookups are slow or failing on peer %s: %s", p.ID, problem),
			Affects: "This peer is using cached IP addresses for the other peers. " +
				"It will lose contact with any peer whose address changes, " +
				"and with all peers if it restarts before DNS recovers.",
			About:   about(kindPeer, p.ID),
			Follows: follows,
			Fix: byHand("check the DNS servers in /etc/resolv.conf on %s. "+
				"Do not restart the peer until DNS works", p.ID),
		})
	}
	return found
}

// lookupProblem returns a peer's DNS error, or "". Only the name of a running peer proves that DNS is broken, because
// a stopped container loses its name, and the upstream resolver may then fail in any way. Without a quorum, no such
// name may be left, so the error is listed under that finding.
func (in *Input) lookupProblem(p *Peer) (problem, follows string) {
	for _, other := range in.Peers {
		lookup, fails := p.Lookups[other.ID]
		switch {
		case fails && other.Responded:
			return lookup.Problem, ""
		case fails && !lookup.DoesNotExist && in.hasLostMajority():
			problem, follows = lookup.Problem, api.RuleMajorityLost
		}
	}
	return problem, follows
}
