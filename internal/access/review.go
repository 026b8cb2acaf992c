package access

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"namesrv/admin/api"
)

// Verdict is the result of Review.
type Verdict struct {
	Obstacles []string `json:"obstacles"` // reasons not to apply the policy
	Warnings  []string `json:"warnings"`
}

// Review says what would happen if a policy were applied to a cluster. A policy in the mode Report harms nobody, so all
// its obstacles are warnings, unless it has no rules and would remove the present ones.
func Review(p *Policy, o api.AccessOverview) Verdict {
	v := Verdict{Warnings: weaknesses(p)}
	if p.IsOpen() {
		if hasRules(o.Policy) {
			v.Obstacles = append(v.Obstacles,
				"the file has no rules, so applying it would remove the current rules and disable access control: "+
					"add an allow list. If you do want to disable access control, run: namesrv access off")
		}
		return v
	}
	obstacles := slices.Concat(unmetConditions(p, o.Peers), lockedOut(p, o))
	if p.Mode == Enforce {
		v.Obstacles = append(v.Obstacles, obstacles...)
	} else {
		v.Warnings = append(v.Warnings, obstacles...)
	}
	// Refusing to update a policy that is enforced already would protect nothing, and delay urgent corrections.
	if startsEnforcing := p.Mode == Enforce && !isEnforced(o.Policy); startsEnforcing {
		v.Obstacles = append(v.Obstacles, tokenlessPorts(o.Peers)...)
	} else {
		v.Warnings = append(v.Warnings, tokenlessPorts(o.Peers)...)
	}
	v.Warnings = append(v.Warnings, refusedAdmins(p, o.Peers)...)
	for _, peer := range o.Peers {
		if !peer.Answered {
			v.Warnings = append(v.Warnings,
				fmt.Sprintf("peer %s did not respond, so its keys, listeners and callers were not checked", peer.ID))
		}
	}
	return v
}

// hasRules reports whether a stored policy has rules. One that cannot be read closes the port, see onlyReaders.
func hasRules(stored string) bool {
	p, err := Parse(stored)
	return stored != "" && (err != nil || !p.IsOpen())
}

// isEnforced reports whether a stored policy refuses callers.
func isEnforced(stored string) bool {
	p, err := Parse(stored)
	return hasRules(stored) && (err != nil || p.Mode == Enforce)
}

// tokenlessPorts returns one line about all peers through whose HTTP port a policy can be undone, or none.
func tokenlessPorts(peers []api.AccessPeer) []string {
	var names []string
	for _, peer := range peers {
		if peer.Tokenless {
			names = append(names, "peer "+peer.ID)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("any local user can remove the policy through an HTTP port without a token: "+
		"restart %s with --admin-token-file", strings.Join(names, ", "))}
}

// ForgetsClients reports whether a policy has rules, but none that is meant for producers and consumers.
func (p *Policy) ForgetsClients() bool {
	isForClients := func(r Rule) bool { return r.Role == api.RoleRead || r.isForEverybody() }
	return !p.IsOpen() && !slices.ContainsFunc(p.Allow, isForClients)
}

// weaknesses returns what a policy allows or refuses, although its author may not expect it.
func weaknesses(p *Policy) (found []string) {
	if p.IsOpen() {
		return []string{"the policy has no allow list, so everybody has every role"}
	}
	for _, r := range p.Allow {
		keyless := r
		keyless.Key = ""
		switch {
		case r.Role == api.RoleRead:
		case r.isForEverybody():
			found = append(found, fmt.Sprintf("line %d gives the role %s to everybody", r.Line, r.Role))
		case keyless.isForEverybody():
			found = append(found, fmt.Sprintf("line %d requires only a key, but an eavesdropper can replay a "+
				"signature: add a \"from\", \"listener\" or \"certificate\" condition", r.Line))
		}
	}
	if p.ForgetsClients() {
		found = append(found, "no rule has the role read, so producers and consumers get no routes: add \"- role: read\"")
	}
	return found
}

// unmetConditions finds rules that no caller can meet at some peer.
func unmetConditions(p *Policy, peers []api.AccessPeer) (found []string) {
	for _, r := range p.Allow {
		for _, peer := range peers {
			say := func(format string, args ...any) {
				found = append(found, fmt.Sprintf("line %d: peer %s %s", r.Line, peer.ID, fmt.Sprintf(format, args...)))
			}
			switch {
			case !peer.Answered:
			case r.Key != "" && !slices.Contains(peer.Keys, r.Key):
				say("has no key %q in its --access-keys-file", r.Key)
			case r.Listener != "" && !slices.Contains(peer.Listeners, r.Listener):
				say("has no listener %q", r.Listener)
			case r.Certificate != "" && !peer.Verifies:
				say("does not verify client certificates: set tls.server.need.client.auth, tls.server.authClient and tls.server.trustCertPath")
			}
		}
	}
	return found
}

// controllerMemory is how long a request without a broker address counts for lockedOut. Such requests go to the controller
// every few seconds, and may use another listener than registrations.
const controllerMemory = 30 * time.Second

// lockedOut finds the registered brokers that a policy would refuse. Each peer knows from where a broker has come last.
func lockedOut(p *Policy, o api.AccessOverview) (found []string) {
	latest := make(map[api.AccessBroker][]api.Sighting)
	for _, peer := range o.Peers {
		done := make(map[api.AccessBroker]bool)
		for _, s := range peer.Seen {
			isOld := s.Address == "" && peer.Seen[0].Last.Sub(s.Last) > controllerMemory
			b := api.AccessBroker{Name: s.Broker, Address: s.Address}
			if s.Role == api.RoleBroker && !done[b] && !isOld {
				latest[b], done[b] = append(latest[b], s.Sighting), true
			}
		}
	}
	for _, b := range o.Brokers {
		seen := latest[api.AccessBroker{Name: short(b.Name), Address: short(b.Address)}]
		isKnown := len(seen) > 0
		seen = slices.Concat(seen, latest[api.AccessBroker{Name: short(b.Name)}])
		at := slices.IndexFunc(seen, func(s api.Sighting) bool { return !p.Allows(s.Caller, api.RoleBroker, b.Name) })
		if !isKnown {
			found = append(found, fmt.Sprintf("no peer has seen the source address of broker %s (%s): "+
				"try again after it registers, usually within 30 s", b.Name, b.Address))
		} else if at >= 0 {
			found = append(found, fmt.Sprintf("broker %s (%s) would be locked out: it connects from %s, "+
				"and needs a rule such as %s",
				b.Name, b.Address, seen[at].Caller, narrowRule(seen[at]).inOneLine()))
		}
	}
	return found
}

func refusedAdmins(p *Policy, peers []api.AccessPeer) (found []string) {
	for _, s := range currentCallers(peers) {
		if s.Role == api.RoleAdmin && !p.Allows(s.Caller, api.RoleAdmin, "") {
			found = append(found, fmt.Sprintf("an admin tool that connected from %s would be refused", s.Caller))
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// currentCallers returns what all peers have seen, except for programs that have since been given a key or certificate,
// and for keys that have been removed.
func currentCallers(peers []api.AccessPeer) (all []api.AccessAdmitted) {
	for _, peer := range peers {
		proven := make(proofs)
		for _, s := range peer.Seen {
			proven.add(s.Sighting)
		}
		all = append(all, slices.DeleteFunc(slices.Clone(peer.Seen), func(a api.AccessAdmitted) bool {
			return proven.outdate(a.Sighting) || a.Key != "" && !slices.Contains(peer.Keys, a.Key)
		})...)
	}
	return all
}
