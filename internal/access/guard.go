package access

import (
	"errors"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"go.yaml.in/yaml/v3"

	"namesrv/admin/api"
	"namesrv/remoting/protocol"
)

// Need is what a request needs to be executed.
type Need struct {
	Role    api.AccessRole
	Brokers []string // names of the brokers for which a request with the role Broker speaks; at least one
	Change  bool     // whether Config.ChangesFrom limits the request
}

// Config configures a Guard.
type Config struct {
	Policy      func() string           // returns the text of the policy in force, or ""; called for each request
	Keys        func() Keys             // returns the keys of this peer; may be nil
	ChangesFrom []netip.Prefix          // if not empty, changes must come from these networks, in addition to the policy
	OnRefusal   func(api.AccessRefusal) // called for each request that is refused, or would be in the mode Enforce; may be nil

	// ContainerNetworks returns the peer's Docker and Podman networks. They affect only suggested rules. It may be nil.
	ContainerNetworks func() []netip.Prefix
}

// Guard checks the requests of one peer, and remembers their senders.
type Guard struct {
	cfg    Config
	parsed atomic.Pointer[parsedPolicy]
	seen   *watch
}

type parsedPolicy struct {
	text string
	*Policy
	problem string // why the text cannot be read completely; "" if it can
}

// NewGuard returns a Guard that has seen nobody yet.
func NewGuard(cfg Config) *Guard {
	if cfg.Keys == nil {
		cfg.Keys = func() Keys { return nil }
	}
	if cfg.ContainerNetworks == nil {
		cfg.ContainerNetworks = func() []netip.Prefix { return nil }
	}
	g := &Guard{cfg: cfg, seen: newWatch(time.Now())}
	g.parsed.Store(&parsedPolicy{Policy: new(Policy)})
	return g
}

// Policy returns the policy in force. The result is the same pointer only while the text stays the same. If the text
// cannot be read, nobody may change anything, see onlyReaders.
func (g *Guard) Policy() *Policy { return g.inForce().Policy }

func (g *Guard) inForce() *parsedPolicy {
	text, last := g.cfg.Policy(), g.parsed.Load()
	if text == last.text {
		return last
	}
	next := &parsedPolicy{text: text}
	var err error
	if text == "" {
		next.Policy = new(Policy)
	} else if next.Policy, err = Parse(text); err != nil {
		next.Policy, next.problem = onlyReaders(text), err.Error()
	}
	g.parsed.Store(next)
	return next
}

// onlyReaders returns the substitute for a policy that cannot be read, for example because a newer release has written it.
// Each rule that can be read still gives the role Read, so that clients keep their routes.
func onlyReaders(text string) *Policy {
	var known struct {
		Mode  Mode        `yaml:"mode"`
		Allow []yaml.Node `yaml:"allow"`
	}
	_ = yaml.Unmarshal([]byte(text), &known) // after an error, known has the parts that could be read
	if known.Mode == Report {
		return &Policy{Mode: Enforce, Allow: []Rule{{Role: api.RoleRead}}}
	}
	nobody := Rule{Role: api.RoleRead, From: make([]netip.Prefix, 1)} // a policy without rules would allow everything
	policy := &Policy{Mode: Enforce, Allow: []Rule{nobody}}
	for _, node := range known.Allow {
		if rule, err := readRule(resolved(&node)); err == nil {
			rule.Role, rule.Names = api.RoleRead, nil
			policy.Allow = append(policy.Allow, rule)
		}
	}
	return policy
}

// Visit is one connection.
type Visit struct {
	api.Caller // without a key, because each request has a signature of its own

	kind atomic.Int32 // see watch.noteClient
}

// Allows reports whether a rule allows a request, whatever the mode. It is meant for fast paths, which leave all other
// requests to Check. It computes a signature only if the request needs one.
func (g *Guard) Allows(v *Visit, need Need, req *protocol.Command) bool {
	if req.Code == protocol.GetRouteInfoByTopic {
		g.seen.noteClient(v)
	}
	if g.isOutside(v.Caller, need) {
		return false
	}
	policy, caller := g.Policy(), v.Caller
	if _, lacks := policy.lacks(caller, need); !lacks {
		return true
	}
	caller.Key, _ = g.cfg.Keys().signer(req)
	_, lacks := policy.lacks(caller, need)
	return !lacks
}

// Admits reports whether Check would let a request pass.
func (g *Guard) Admits(v *Visit, need Need, req *protocol.Command) bool {
	return g.Allows(v, need, req) || g.Policy().Mode == Report && !g.isOutside(v.Caller, need)
}

// Check returns an error with the text for the caller if a request must be refused. It remembers who has sent requests
// of brokers and administrators, and whom it refuses.
func (g *Guard) Check(v *Visit, need Need, req *protocol.Command) error {
	if need.Role == api.RoleRead && g.Allows(v, need, req) {
		return nil
	}
	now, policy := time.Now(), g.inForce()
	r := api.AccessRefusal{Caller: v.Caller, Role: need.Role, Code: int(req.Code), Outside: g.isOutside(v.Caller, need)}
	r.Key, r.KeyProblem = g.cfg.Keys().signer(req)
	broker, lacks := policy.lacks(r.Caller, need)
	if need.Role == api.RoleBroker {
		r.Broker, r.Address = short(broker), short(req.ExtFields["brokerAddr"])
	}
	r.Enforced = r.Outside || lacks && policy.Mode == Enforce
	if !r.Enforced {
		g.seen.notePassed(v, r.Sighting, now)
	}
	if !r.Outside && !lacks {
		return nil
	}
	r.KeyWanted, r.PolicyProblem = policy.keyFor(r.Sighting), policy.problem
	g.seen.noteRefused(r, now)
	if g.cfg.OnRefusal != nil {
		g.cfg.OnRefusal(r)
	}
	switch {
	case r.Outside:
		return errOutside
	case r.Enforced:
		signature := ""
		if r.Key == "" && req.ExtFields[fieldKey] != "" { // KeyProblem would tell a stranger which keys exist
			signature = ", whose key is unknown or has a wrong secret"
		}
		return errors.New("the access policy of the name server does not give " + r.Missing() + " to " + r.Caller.String() + signature + ": see namesrv access show")
	}
	return nil
}

var errOutside = errors.New("this server accepts changes only from the networks of its setting changesFrom")

func (g *Guard) isOutside(c api.Caller, need Need) bool {
	return need.Change && len(g.cfg.ChangesFrom) > 0 && !contain(g.cfg.ChangesFrom, c.From)
}

// lacks reports whether a caller lacks the role for a request. It also returns the broker name for which the role is
// missing, or else the first one of the request.
func (p *Policy) lacks(c api.Caller, need Need) (broker string, lacks bool) {
	if len(need.Brokers) == 0 {
		return "", !p.Allows(c, need.Role, "")
	}
	for _, name := range need.Brokers {
		if !p.Allows(c, need.Role, name) {
			return name, true
		}
	}
	return need.Brokers[0], false
}

// keyFor returns a key that would give a caller its role under the present rules, or "".
func (p *Policy) keyFor(s api.Sighting) string {
	for _, r := range p.Allow {
		if s.Key = r.Key; r.Key != "" && r.grants(s.Caller, s.Role, s.Broker) {
			return r.Key
		}
	}
	return ""
}

// maxName is how many bytes of a name from a request the guard remembers.
const maxName = 255

// short returns the beginning of a name. It is a copy, so that it does not keep the request in memory.
func short(name string) string {
	return strings.Clone(strings.ToValidUTF8(name[:min(len(name), maxName)], ""))
}

// literal turns a name into a pattern that matches only this name.
var literal = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

// Remedy says what would let the caller in.
func Remedy(r api.AccessRefusal) string {
	if r.Outside {
		return "add " + r.From.String() + " to --changes-from"
	}
	if r.PolicyProblem != "" {
		return "upgrade namesrv on this peer, or replace the policy"
	}
	rule, remedy := narrowRule(r.Sighting), "add this rule to the policy: - "
	if r.Key != "" && r.Broker != "" { // the policy may limit this key to some names
		rule.Names = []string{literal.Replace(r.Broker)}
	}
	if r.Role == api.RoleBrokerOrAdmin {
		remedy = "add this rule to the policy (for an admin tool, change the role to admin): - "
	}
	remedy += rule.inOneLine()
	if others := alsoAdmitted(r.Sighting); others != "" {
		remedy += " # admits " + others
	}
	if r.KeyWanted != "" && r.Key != "" && r.Role == api.RoleAdmin { // a rule could make the key of the brokers an admin key
		return "give it the key " + r.KeyWanted + " instead of " + r.Key
	}
	if r.KeyWanted != "" {
		return "give it the key " + r.KeyWanted + " with the right secret, or " + remedy
	}
	return remedy
}
