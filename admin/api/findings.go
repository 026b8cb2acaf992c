package api

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"
)

// Finding is a problem that "namesrv doctor" reports.
type Finding struct {
	Rule    string    `json:"rule"`    // name of the rule that has found the problem
	Title   string    `json:"title"`   // the problem in one sentence
	Since   time.Time `json:"since"`   // when a peer first noticed the problem
	Affects string    `json:"affects"` // what does not work, or may soon fail
	About   []Object  `json:"about"`   // the objects with the problem, the most important one first; 1 to 20
	Fix     string    `json:"fix"`     // shell commands that are safe to paste; manual and irreversible steps follow a #
	Blocks  bool      `json:"blocks"`  // clients cannot use the first object in About: a broker for the named topics, or a peer that refuses them
	Follows string    `json:"follows"` // rule of the finding of which this one is only an effect, or ""

	// Omitted is 0, except in a finding that stands for this many others of its rule, which the list leaves out.
	Omitted int `json:"omitted,omitempty"`

	// Only the peer that has found the problem knows these two fields.
	Broken bool  `json:"-"` // producers or consumers are already affected, or the cluster is weaker than it should be
	Cause  Cause `json:"-"` // why the peer is isolated, for RuleIsolation; otherwise ""
}

// Object names a broker group, topic, peer, setting or address that has a problem, so that web pages can link to it.
type Object struct {
	Kind string `json:"kind"` // broker (the name of a broker group), topic, peer or setting
	Name string `json:"name"`
}

// Values of Finding.Rule that the methods of Finding distinguish. docs/reference/findings.md lists all rules.
const (
	RuleIsolation        = "alone"
	RuleLargePacketsLost = "large-packets-lost"
	RuleMajorityLost     = "majority-lost"
	RuleNoLeader         = "no-leader"
	RulePeerAddress      = "peer-address"
	RulePeerUntrusted    = "peer-untrusted"
	RuleSomePeersOnly    = "some-peers-only"
)

// ID identifies the problem by its rule and its first object, so that it can be recognized in the next check and at
// other peers. It is a hash, because names can be long.
func (f *Finding) ID() uint64 {
	subject := ""
	if len(f.About) > 0 {
		subject = f.About[0].Name
	}
	h := fnv.New64a()
	fmt.Fprintf(h, "%q %q", f.Rule, subject)
	return h.Sum64()
}

// Blames reports whether an object in About has the problem itself, as opposed to being only mentioned.
func (f *Finding) Blames(o Object) bool {
	switch f.Rule {
	case RuleIsolation: // also lists the brokers that differ from the stored tables
		return o.Kind == "peer"
	case RuleSomePeersOnly: // also lists the peers that the brokers do not use
		return o.Kind == "broker"
	}
	return true
}

// Isolates reports whether the finding says why the given peer is isolated.
func (f Finding) Isolates(peer string) bool {
	if f.Rule == RuleIsolation || f.Rule == RulePeerAddress {
		return f.About[0].Name == peer
	}
	return slices.Contains([]string{RulePeerUntrusted, RuleLargePacketsLost, RuleMajorityLost, RuleNoLeader}, f.Rule)
}

// ListsChangedBrokers reports whether Affects lists the brokers that differ from an isolated peer's stored tables.
func (f Finding) ListsChangedBrokers() bool { return f.Rule == RuleIsolation && len(f.About) > 1 }
