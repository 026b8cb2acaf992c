package findings

import (
	"fmt"
	"slices"
	"strings"

	"namesrv/internal/membership"
	"namesrv/internal/util/shell"
)

// differentTables finds peers that have different tables at the same log index. It blames a peer only if a majority of
// the voters agree against it.
func differentTables(in *Input) (found []Finding) {
	var all []string
	for _, p := range in.Peers {
		all = append(all, p.ID)
		if p.Outvoted {
			found = append(found, Finding{
				Title:   fmt.Sprintf("Peer %s has diverged: its tables differ from those of the majority of voters", p.ID),
				Affects: "Its clients may have received incorrect responses. It shuts down automatically.",
				About:   about(kindPeer, p.ID),
				Fix:     replaceSteps(in, p),
			})
		}
	}
	if in.Disputed {
		found = append(found, Finding{
			Title:   "The peers' tables have diverged, and no majority agrees on a checksum",
			Affects: "Responses depend on which peer a client queries.",
			About:   about(kindPeer, all...),
			Fix: byHand("start the voters that are down, so that the next checksum verification can reach a majority.") + "\n" +
				byHand("If all are running, see docs/reference/damage.md#peers-have-different-tables"),
			detail: "no majority",
		})
	}
	return found
}

// replaceSteps returns the steps that give a peer the tables of the majority.
func replaceSteps(in *Input, p Peer) string {
	var steps []string
	if p.Leader && p.Responded {
		transfer := "namesrv cluster transfer"
		if at := slices.IndexFunc(in.Peers, func(to Peer) bool { return to.Responded && !to.Learner && !to.Outvoted }); at >= 0 {
			transfer = shell.Command(transfer, in.Peers[at].ID)
		}
		steps = append(steps, transfer)
	}
	return strings.Join(append(steps,
		byHand("stop %s, %s. Keep the old directory for a bug report. Then run on another peer: %s",
			p.ID, membership.StartEmpty, replaceCommand(p, p.Address))), "\n")
}
