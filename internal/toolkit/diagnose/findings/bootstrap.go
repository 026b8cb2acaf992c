package findings

import (
	"cmp"
	"fmt"
	"slices"
)

// ExpectedPeer is an address in --join, as seen by a peer that is waiting to bootstrap.
type ExpectedPeer struct {
	Address string
	ID      string // empty if the peer has not responded
	Problem string // empty if the peer is ready
	Advice  string
	// HasCluster is set if the peer already belongs to a cluster that this one cannot enter by itself, as after a recovery.
	HasCluster bool
}

// blockedBootstrap has one finding for each expected peer with a problem.
func blockedBootstrap(in *Input) (found []Finding) {
	var ready []string
	for _, p := range in.Expected {
		if p.Problem == "" {
			ready = append(ready, p.Address)
		}
	}
	affects := fmt.Sprintf("No peer serves clients until all %d expected peers are "+
		"ready. Ready: %s.", len(in.Expected), joinNames(ready))
	add := func(p ExpectedPeer, title, advice string) {
		found = append(found, Finding{
			Title: title, Affects: affects, Fix: byHand("%s", advice),
			About: about(kindAddress, p.Address), reach: everything,
		})
	}
	if i := slices.IndexFunc(in.Expected, func(p ExpectedPeer) bool { return p.HasCluster }); i >= 0 {
		affects = "This peer serves no clients until it has joined."
		add(in.Expected[i], "This peer cannot enter the existing cluster by itself: "+in.Expected[i].Problem, in.Expected[i].Advice)
		return found
	}
	for _, p := range in.Expected {
		if p.Problem != "" {
			add(p, "Cannot bootstrap: "+p.Problem, cmp.Or(p.Advice, "check the flags and the log of the peer at "+p.Address))
		}
	}
	if len(in.Expected) > 0 && len(found) == 0 {
		first := in.Expected[0]
		add(first, "Waiting for "+first.Address+" to create the cluster",
			"if this takes more than a few seconds, check the log and the --bootstrap-expect of that peer")
	}
	return found
}
