package findings

import (
	"slices"

	"namesrv/admin/api"
)

// RootCause is a finding with those that only follow from it. They end with it, and need no fix of their own.
type RootCause struct {
	api.Finding
	Effects []api.Finding
}

// Problems puts each finding under the one from which it follows, and keeps the order.
func Problems(found []api.Finding) (problems []RootCause) {
	rootOf := make(map[string]int) // for each rule, the problem that contains its first finding
	for _, f := range found {
		at, follows := rootOf[f.Follows]
		if follows {
			problems[at].Effects = append(problems[at].Effects, f)
		} else {
			at, problems = len(problems), append(problems, RootCause{Finding: f})
		}
		if _, isKnown := rootOf[f.Rule]; !isKnown && f.Rule != "" {
			rootOf[f.Rule] = at
		}
	}
	return problems
}

// causeOfAbsence returns the rule that explains why a voter is silent or reaches no leader, or "". Its findings come earlier in Rules.
func (in *Input) causeOfAbsence(p *Peer) string {
	isCutOff := func(other Peer) bool { return slices.Contains(other.NarrowLinks, p.ID) }
	switch {
	case in.addressProblem(p) != "":
		return api.RulePeerAddress
	case in.isUntrusted(p):
		return api.RulePeerUntrusted
	case len(p.NarrowLinks) > 0 || slices.ContainsFunc(in.Peers, isCutOff):
		return api.RuleLargePacketsLost
	case p.Learner && !p.Responded || !in.hasNoLeader():
		return ""
	case in.hasLostMajority():
		return api.RuleMajorityLost
	}
	return api.RuleNoLeader
}
