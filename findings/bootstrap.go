package findings

import (
	"cmp"
	"fmt"
)

// BootstrapBlocked is the rule that reports why a new cluster has not formed.
const BootstrapBlocked = "bootstrap-blocked"

// ExpectedPeer is an address in --join, as seen by a peer that is waiting to bootstrap.
type ExpectedPeer struct {
	Address string
	ID      string // empty if the peer has not responded
	Problem string // empty if the peer is ready
	Advice  string
}

// blockedBootstrap has one finding for each expected peer with a problem.
func blockedBootstrap(s *Snapshot) (found []Finding) {
	var ready []string
	for _, p := range s.Expected {
		if p.Problem == "" {
			ready = append(ready, p.Address)
		}
	}
	affects := fmt.Sprintf("No peer serves clients until all %d are ready. Ready: %s.", len(s.Expected), joinNames(ready))
	add := func(p ExpectedPeer, title, advice string) {
		found = append(found, Finding{
			Title: title, Affects: affects, Fix: byHand("%s", advice),
			About: about(kindAddress, p.Address), reach: everything,
		})
	}
	for _, p := range s.Expected {
		if p.Problem != "" {
			add(p, "Cannot bootstrap: "+p.Problem, cmp.Or(p.Advice, "check the flags and the log of the peer at "+p.Address))
		}
	}
	if len(s.Expected) > 0 && len(found) == 0 {
		first := s.Expected[0]
		add(first, "Waiting for "+first.Address+" to create the cluster", "if this takes more than a few seconds, check the log of that peer")
	}
	return found
}
