package findings

import (
	"fmt"
	"slices"
)

// differentVersions finds peers that run another version of the program than most peers.
func differentVersions(in *Input) (found []Finding) {
	// Versions are announced in the log, so a peer that was partitioned right after the bootstrap may not know some.
	known := slices.DeleteFunc(in.respondingPeers(), func(p *Peer) bool { return p.Version == "" })
	usual, others := mostFrequent(known, func(p *Peer) string { return p.Version })
	for _, p := range others {
		found = append(found, Finding{
			Title:   fmt.Sprintf("Peer %s runs version %s, but other peers run %s", p.ID, p.Version, usual),
			Affects: "New features are available only when all peers run the newer version.",
			About:   about(kindPeer, p.ID),
			Fix:     byHand("finish the rolling upgrade: install the newer version on the remaining peers, one at a time"),
		})
	}
	return found
}
