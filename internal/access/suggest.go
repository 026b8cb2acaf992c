package access

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"namesrv/admin/api"
)

// Suggestion is a policy that fits the callers that the peers have seen.
type Suggestion struct {
	Policy   string   `json:"policy"`   // its comments say how long the peers have watched, and repeat the warnings
	Warnings []string `json:"warnings"` // what the operator should check before applying it
}

// Suggest returns a policy with the given mode. Everybody may read, and the brokers and admin tools that the peers have
// let in keep their roles.
func Suggest(o api.AccessOverview, mode Mode) Suggestion {
	callers := currentCallers(o.Peers)
	var shared []string
	for _, peer := range o.Peers {
		shared = append(shared, peer.ClientListeners...)
	}
	rules := make(map[string]Rule) // by their text without networks
	var byAddress []api.AccessAdmitted
	for _, s := range callers {
		r := narrowRule(s.Sighting)
		if s.Key == "" && s.Certificate == "" {
			if isDedicated(s, callers, shared) && !isGateway(s.Sighting) { // the gateway shows that the port is published
				r.From = nil
			} else {
				byAddress = append(byAddress, s)
			}
		}
		networks := r.From
		r.From = nil
		name := r.inOneLine()
		r.From = append(rules[name].From, networks...)
		rules[name] = r
	}
	policy := Policy{Mode: mode, Allow: []Rule{{Role: api.RoleRead}}}
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		r := rules[name]
		slices.SortFunc(r.From, func(a, b netip.Prefix) int { return a.Addr().Compare(b.Addr()) })
		r.From = slices.Compact(r.From)
		policy.Allow = append(policy.Allow, r)
	}
	warnings := slices.Concat(gaps(o, policy), addressWarnings(byAddress))
	return Suggestion{Policy: comments(o.Peers, warnings) + policy.text(), Warnings: warnings}
}

// narrowRule returns a rule that lets a caller in, and few others. A key is combined with the network of the caller,
// because signatures can be reused. A caller without key and certificate gets only its own address, unless it is a
// container, whose address changes when it is recreated.
func narrowRule(s api.Sighting) Rule {
	r := Rule{Role: likelyRole(s.Role), Key: s.Key, Certificate: s.Certificate}
	if s.Listener != DefaultListener {
		r.Listener = s.Listener
	}
	switch {
	case s.Certificate != "":
	case s.Key == "" && isContainer(s):
		r.Listener, r.From = s.Listener, containerRanges(s)
	case s.Key == "":
		r.From = []netip.Prefix{single(s.From)}
	case s.From.Is4():
		r.From = []netip.Prefix{netip.PrefixFrom(s.From, 24).Masked()}
	default:
		r.From = []netip.Prefix{netip.PrefixFrom(s.From, 64).Masked()}
	}
	return r
}

// isDedicated reports whether only callers with the role of s have used its listener, so that the listener alone can
// grant the role.
func isDedicated(s api.AccessAdmitted, callers []api.AccessAdmitted, ofClients []string) bool {
	return s.Listener != DefaultListener && !slices.Contains(ofClients, s.Listener) &&
		!slices.ContainsFunc(callers, func(other api.AccessAdmitted) bool { return other.Listener == s.Listener && other.Role != s.Role })
}

// gaps returns what a suggested policy may lack.
func gaps(o api.AccessOverview, p Policy) (found []string) {
	for _, peer := range o.Peers {
		if !peer.Answered {
			found = append(found, fmt.Sprintf("peer %s did not respond, "+
				"so callers that use only that peer are not included", peer.ID))
		}
	}
	found = append(found, lockedOut(&p, o)...)
	for _, role := range []api.AccessRole{api.RoleBroker, api.RoleAdmin} {
		if !slices.ContainsFunc(p.Allow, func(r Rule) bool { return r.Role == role }) {
			found = append(found, fmt.Sprintf("no peer has accepted a request that needs the role %s, "+
				"so no rule grants it", role))
		}
	}
	for _, r := range p.Allow {
		if r.Listener != "" && r.Key == "" && r.Certificate == "" && len(r.From) == 0 {
			found = append(found, fmt.Sprintf("anyone who can reach the listener %s gets the role %s: "+
				"restrict access to its port", r.Listener, r.Role))
		}
	}
	return found
}

// addressWarnings returns the warnings about callers that are known only by their address.
func addressWarnings(callers []api.AccessAdmitted) (found []string) {
	for _, role := range []api.AccessRole{api.RoleBroker, api.RoleAdmin} {
		var all, withClients []netip.Addr
		groups := make(map[string]bool)
		for _, s := range callers {
			if s.Role != role {
				continue
			}
			if others := alsoAdmitted(s.Sighting); others != "" {
				groups[others] = true
			} else {
				all = append(all, s.From)
			}
			if s.Clients {
				withClients = append(withClients, s.From)
			}
		}
		for _, group := range slices.Sorted(maps.Keys(groups)) {
			const advice = "to narrow this rule, add a key or a certificate. Pin the container network's subnet, " +
				"because the rule stops matching if it changes"
			found = append(found, fmt.Sprintf("the role %s is granted to %s: %s", role, group, advice))
		}
		if len(all) > 0 {
			found = append(found, fmt.Sprintf("the role %s is granted to individual addresses (%s): "+
				"a caller whose address changes will be refused, so use a key, a certificate or a network", role,
				some(all)))
		}
		if len(withClients) > 0 {
			found = append(found, fmt.Sprintf("ordinary clients have also connected from %s, and would get the role %s",
				some(withClients), role))
		}
	}
	return found
}

// some lists the first few of the given addresses.
func some(addrs []netip.Addr) string {
	const most = 5
	addrs = slices.Compact(slices.SortedFunc(slices.Values(addrs), netip.Addr.Compare))
	var texts []string
	for _, a := range addrs[:min(len(addrs), most)] {
		texts = append(texts, a.String())
	}
	if len(addrs) > most {
		texts = append(texts, fmt.Sprintf("and %d more", len(addrs)-most))
	}
	return strings.Join(texts, ", ")
}

func comments(peers []api.AccessPeer, warnings []string) string {
	var text strings.Builder
	comment := func(line string) { // names from requests must not end the comment
		fmt.Fprintf(&text, "# %s\n", strings.Map(func(r rune) rune {
			if strconv.IsPrint(r) {
				return r
			}
			return '?'
		}, line))
	}
	for _, p := range peers {
		if p.Answered {
			comment(fmt.Sprintf("Peer %s has been recording callers for %s.", p.ID,
				time.Duration(p.WatchedSeconds)*time.Second))
		}
	}
	comment("Clients that did not connect during this period are not included.")
	for _, w := range warnings {
		comment("Warning: " + w)
	}
	return text.String()
}

// text returns the policy as YAML.
func (p Policy) text() string {
	var text strings.Builder
	out := yaml.NewEncoder(&text)
	out.SetIndent(2)
	_ = out.Encode(p) // every policy can be encoded
	return text.String()
}

// inOneLine returns the rule as YAML in flow style.
func (r Rule) inOneLine() string {
	text, _ := yaml.Marshal(struct { // every rule can be encoded
		R Rule `yaml:"r,flow"`
	}{r})
	return strings.TrimSpace(strings.TrimPrefix(string(text), "r: "))
}
