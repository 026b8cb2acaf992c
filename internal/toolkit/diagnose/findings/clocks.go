package findings

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// MaxClockDifference is how much the clocks of two peers may differ.
const MaxClockDifference = 2 * time.Second

// differentClocks finds peers whose clock differs from that of most peers.
func differentClocks(in *Input) (found []Finding) {
	peers := in.respondingPeers()
	if len(peers) < 2 {
		return nil
	}
	sorted := slices.SortedFunc(slices.Values(peers), func(a, b *Peer) int { return cmp.Compare(a.Clock, b.Clock) })
	median := sorted[len(sorted)/2].Clock
	for _, p := range peers {
		ahead := (p.Clock - median).Round(time.Second)
		way := "ahead of"
		if ahead < 0 {
			ahead, way = -ahead, "behind"
		}
		if ahead <= MaxClockDifference {
			continue
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("The clock of peer %s is %s %s the others", p.ID, ahead, way),
			Affects: "Timestamps in its log and in the event history are wrong, and certificates may appear invalid.",
			About:   about(kindPeer, p.ID),
			Fix:     byHand("synchronize the clock of %s, for example by running on its host: chronyc makestep", p.ID),
		})
	}
	return found
}
