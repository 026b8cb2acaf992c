package findings

import (
	"slices"
	"strings"

	"namesrv/internal/peerreport"
)

// failsToAuthenticate reports whether p cannot connect to another peer because of a secret or certificate. It ignores
// the error once the link works, because the error remains until the next dial.
func (p *Peer) failsToAuthenticate(to *Peer) bool {
	isAffected := !to.Responded || p.cannotReach(to) || to.reachesNoLeader() || p.reachesNoLeader()
	return p.UntrustedLinks[to.ID] != "" && isAffected
}

// isUntrusted reports whether a peer is at either end of a link on which authentication fails.
func (in *Input) isUntrusted(p *Peer) bool {
	return slices.ContainsFunc(in.Peers, func(other Peer) bool {
		return other.failsToAuthenticate(p) || p.failsToAuthenticate(&other)
	})
}

// authenticationStep is the fix of findings that are effects of "peer-untrusted".
func authenticationStep(ids ...string) string {
	return byHand("correct the certificates or the peer secret, "+
		"so that %s and the other peers can authenticate each other",
		joinNames(ids))
}

// untrustedPeers finds peers that run, but reject each other. The error does not always show which end is wrong.
func untrustedPeers(in *Input) []Finding {
	var ids, steps []string
	responded := in.respondingPeers()
	for _, to := range in.Peers {
		if i := slices.IndexFunc(responded, func(p *Peer) bool { return p.failsToAuthenticate(&to) }); i >= 0 {
			ids = append(ids, to.ID)
			steps = append(steps, byHand("peer %s reports: %s", responded[i].ID, responded[i].UntrustedLinks[to.ID]))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	for _, p := range responded {
		if i := slices.IndexFunc(p.Certificates, func(c peerreport.Certificate) bool { return c.BlocksPeers }); i >= 0 {
			steps = append(steps, renewalSteps(p, p.Certificates[i]))
		}
	}
	steps = append(steps,
		byHand("if the peers use certificates, replace any expired or incorrect --peer-cert or --peer-ca file, "+
			"and check the clocks"),
		byHand("if they use a shared secret, give all peers the same --peer-secret-file"),
		byHand("peers reload these files automatically. Restart a peer only if you change its flags, "+
			"or if it gets the files as systemd credentials"))
	return []Finding{{
		Title:   "Connections to " + joinNames(ids) + " fail because of a certificate or the peer secret",
		Affects: "The peers are running, but cannot replicate or vote until they can authenticate each other.",
		About:   about(kindPeer, ids...),
		Fix:     strings.Join(steps, "\n"),
		detail:  "authentication",
	}}
}
