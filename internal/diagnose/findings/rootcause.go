package findings

import "slices"

// RootCause is a finding with those that only follow from it. They end with it, and need no fix of their own.
type RootCause struct {
	Finding
	Effects []Finding
}

// Problems puts each finding under the one from which it follows, and keeps the order.
func Problems(found []Finding) (problems []RootCause) {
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

// Isolates reports whether the finding says why the given peer is isolated.
func (f Finding) Isolates(peer string) bool {
	causes := []string{PeerUntrusted, LargePacketsLost, MajorityLost, NoLeader}
	return slices.Contains(causes, f.Rule) || f.Rule == Isolation && f.About[0].Name == peer
}

// causeOfAbsence returns the rule that explains why a voter is silent or reaches no leader, or "". Its findings come earlier in Rules.
func (s *Input) causeOfAbsence(p *Peer) string {
	isCutOff := func(other Peer) bool { return slices.Contains(other.NarrowLinks, p.ID) }
	switch {
	case s.isUntrusted(p):
		return PeerUntrusted
	case len(p.NarrowLinks) > 0 || slices.ContainsFunc(s.Peers, isCutOff):
		return LargePacketsLost
	case p.Learner && !p.Responded || !s.hasNoLeader():
		return ""
	case s.hasLostMajority():
		return MajorityLost
	}
	return NoLeader
}
