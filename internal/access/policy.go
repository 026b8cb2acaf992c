package access

import (
	"net/netip"
	"path"
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm/views"
)

// covers reports whether a role allows the requests that need another.
func covers(r, needed api.AccessRole) bool {
	return r == needed || needed == api.RoleRead || needed == api.RoleBrokerOrAdmin && r != api.RoleRead
}

// likelyRole returns the role that the sender of a request probably wants. Requests that both roles may send mostly
// come from brokers.
func likelyRole(r api.AccessRole) api.AccessRole {
	if r == api.RoleBrokerOrAdmin {
		return api.RoleBroker
	}
	return r
}

// Mode says what happens to a request that no rule allows.
type Mode string

// The modes of a policy.
const (
	Enforce Mode = "enforce" // the request is refused
	Report  Mode = "report"  // the request is executed, and listed among the refusals
)

// DefaultListener is the name of the listeners that the operator has not named.
const DefaultListener = views.Default

// Rule grants a role to the callers that meet all its conditions. An empty field is no condition.
type Rule struct {
	Role        api.AccessRole `yaml:"role"`
	Key         string         `yaml:"key,omitempty"`
	Certificate string         `yaml:"certificate,omitempty"`
	Listener    string         `yaml:"listener,omitempty"`
	From        []netip.Prefix `yaml:"from,omitempty,flow"`
	Names       []string       `yaml:"names,omitempty,flow"` // patterns of the broker names for which the role Broker counts

	Line int `yaml:"-"` // line in the policy at which the rule begins
}

func (r *Rule) grants(c api.Caller, needed api.AccessRole, broker string) bool {
	return covers(r.Role, needed) && r.fits(c) && (needed != api.RoleBroker || r.coversBroker(broker))
}

func (r *Rule) fits(c api.Caller) bool {
	return (r.Key == "" || r.Key == c.Key) &&
		(r.Certificate == "" || r.Certificate == c.Certificate) &&
		(r.Listener == "" || r.Listener == c.Listener) &&
		(len(r.From) == 0 || contain(r.From, c.From))
}

func (r *Rule) isForEverybody() bool {
	return r.Key == "" && r.Certificate == "" && r.Listener == "" && len(r.From) == 0
}

func (r *Rule) coversBroker(name string) bool {
	return len(r.Names) == 0 || slices.ContainsFunc(r.Names, func(pattern string) bool {
		matches, _ := path.Match(withoutSlash(pattern), withoutSlash(name)) // Parse has checked the pattern
		return matches
	})
}

// withoutSlash replaces the one character that * does not match in path.Match.
func withoutSlash(text string) string { return strings.ReplaceAll(text, "/", "\x00") }

func contain(networks []netip.Prefix, addr netip.Addr) bool {
	return slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Contains(addr) })
}

// Policy is a list of rules, whose order does not matter. A policy without rules allows everything.
type Policy struct {
	Mode  Mode   `yaml:"mode"`
	Allow []Rule `yaml:"allow"`
}

// IsOpen reports whether the policy has no rules, so that everybody has every role.
func (p *Policy) IsOpen() bool { return len(p.Allow) == 0 }

// RuleFor returns the first rule that gives a role to a caller, or nil. The broker name counts only for the role Broker.
func (p *Policy) RuleFor(c api.Caller, needed api.AccessRole, broker string) *Rule {
	for i := range p.Allow {
		if r := &p.Allow[i]; r.grants(c, needed, broker) {
			return r
		}
	}
	return nil
}

// Allows reports whether a caller has a role, whatever the mode.
func (p *Policy) Allows(c api.Caller, needed api.AccessRole, broker string) bool {
	return p.IsOpen() || p.RuleFor(c, needed, broker) != nil
}
