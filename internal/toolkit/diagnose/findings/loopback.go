package findings

import (
	"fmt"
	"slices"
)

// loopbackPorts finds ports that are open only to their own machine, although their addresses do not say so. Such a port
// works if everything runs on one machine. Therefore, the rule reports it only while peers or brokers are missing.
func loopbackPorts(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		for _, port := range p.LoopbackPorts {
			who := in.missingAt(p, port.Flag)
			if who == "" {
				continue
			}
			found = append(found, Finding{
				Title:   fmt.Sprintf("%s on other machines cannot reach peer %s", who, p.ID),
				Affects: port.Notice + ".",
				About:   about(kindPeer, p.ID),
				detail:  p.ID + " " + port.Flag,
				Fix: byHand("on %s, correct /etc/hosts, or change the host in %s to 0.0.0.0 or the machine's IP "+
					"address. Then restart the peer", p.ID, port.Flag),
			})
		}
	}
	return found
}

// missingAt returns who should use a port of a peer, but seems unable to. It returns "" if nobody is missing.
func (in *Input) missingAt(p *Peer, flag string) string {
	switch flag {
	case "--admin-listen":
		return ""
	case "--peer-listen":
		if len(in.Peers) > 1 && slices.ContainsFunc(in.Peers, func(other Peer) bool { return !other.Responded || other.Isolation != nil }) {
			return "Peers"
		}
		return ""
	}
	for _, g := range in.Groups {
		if slices.ContainsFunc(g.Brokers, func(b Broker) bool { return slices.Contains(b.Peers, p.ID) }) {
			return ""
		}
	}
	return "Brokers and clients"
}
