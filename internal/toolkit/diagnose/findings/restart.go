package findings

import "strings"

// failingRestarts finds peers that work only because of what they loaded, or connected to, before their files changed.
func failingRestarts(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		if p.Restart == nil || in.isUntrusted(p) { // "peer-untrusted" reports the handshakes that already matter
			continue
		}
		fix := byHand("correct this before you restart %s", p.ID)
		if p.Restart.LacksData {
			fix = "namesrv snapshot save before-repair.save\n" +
				byHand("then put the files back, or replace %s; see docs/membership.md#replace-a-peer", p.ID)
		}
		found = append(found, Finding{Title: "Peer " + p.ID + " would not restart with its present files",
			Affects: "It works now, but would not fully return after a restart or a power failure.",
			About:   about(kindPeer, p.ID), Fix: byHand("%s", strings.ReplaceAll(p.Restart.Reason, "\n", "; ")) + "\n" + fix})
	}
	return found
}
