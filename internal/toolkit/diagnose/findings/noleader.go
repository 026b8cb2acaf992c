package findings

import (
	"fmt"
	"strings"
)

// hasNoLeader reports whether too few voters reach a leader for a majority, whatever the cause.
func (in *Input) hasNoLeader() bool {
	voters, up := in.countVoters()
	return !in.HasLeader && voters > 0 && up-len(in.votersWithoutLeader()) <= voters/2
}

// votersWithoutLeader returns the IDs of the voters that answer, but reach no leader.
func (in *Input) votersWithoutLeader() (ids []string) {
	for _, p := range in.respondingPeers() {
		if !p.Learner && p.reachesNoLeader() {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// failedElections finds a cluster in which a majority of the voters runs, but elects nobody. The fix begins with the
// steps that lose no data.
func failedElections(in *Input) []Finding {
	if !in.hasNoLeader() || in.hasLostMajority() {
		return nil
	}
	var missing, steps []string
	for _, p := range in.Peers {
		if !p.Learner && in.isUntrusted(&p) {
			steps = append(steps, authenticationStep(p.ID))
		} else if !p.Learner && !p.Responded {
			missing = append(missing, p.ID)
		}
	}
	if len(missing) > 0 {
		steps = append(steps, byHand("start the missing voters (%s) with their data directories", joinNames(missing)))
	}
	steps = append(steps, byHand("check the network between the voters in both directions, "+
		"and look for overloaded disks or CPUs"),
		byHand("Only if nothing else helps: stop all peers, and follow docs/recover.md"))
	voters, up := in.countVoters()
	return []Finding{{
		Title:   fmt.Sprintf("No leader is elected, although %d of %d voters are running", up, voters),
		Affects: in.remainingSentence() + "Writes, master elections and membership changes are unavailable.",
		About:   about(kindPeer, in.votersWithoutLeader()...),
		Fix:     strings.Join(steps, "\n"),
		detail:  "election",
		reach:   everything,
	}}
}
