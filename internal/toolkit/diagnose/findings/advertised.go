package findings

import (
	"fmt"

	"namesrv/internal/util/shell"
)

// addressProblem returns why other peers cannot reach p at its advertised address, or "". A peer that accepts no
// connections still tells the others why.
func (in *Input) addressProblem(p *Peer) string {
	if p.Responded {
		return p.AddressProblems[p.ID]
	}
	for _, other := range in.respondingPeers() {
		if problem := other.AddressProblems[p.ID]; problem != "" {
			return problem
		}
	}
	return ""
}

// addressStep is the fix of findings that are effects of "peer-address".
func addressStep(ids ...string) string {
	return byHand("make the --peer-advertise of %s lead to its --peer-listen, as described above", joinNames(ids))
}

// wrongPeerAddresses finds peers whose --peer-advertise does not lead to their peer port.
func wrongPeerAddresses(in *Input) (found []Finding) {
	for _, p := range in.Peers {
		problem := in.addressProblem(&p)
		if problem == "" {
			continue
		}
		found = append(found, Finding{
			Title: shell.ReplaceHidden(fmt.Sprintf("Peer %s is not reached at its peer address: %s", p.ID, problem)),
			Affects: "The other peers can replicate to it and forward writes to it only while they reach it " +
				"at an earlier address.",
			About: about(kindPeer, p.ID),
			Fix: byHand("restart %s with a --peer-advertise of its own that leads to its --peer-listen "+
				"from all other peers. The cluster has it at %s", p.ID, p.Address) + "\n" +
				byHand("if both flags are right, check the DNS record, port forwarding and firewalls for that address"),
		})
	}
	return found
}

// wrongClientAddresses finds peers whose --advertise does not lead to their client port.
func wrongClientAddresses(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		if p.ClientAddressProblem == "" {
			continue
		}
		found = append(found, Finding{
			Title: shell.ReplaceHidden(fmt.Sprintf("Peer %s has a wrong client address: %s", p.ID, p.ClientAddressProblem)),
			Affects: shell.ReplaceHidden(fmt.Sprintf("Brokers and clients may not reach this peer. "+
				"The address server and the controller send them to %s.", p.Client)),
			About: about(kindPeer, p.ID),
			Fix: byHand("restart %s with an --advertise of its own that leads to its --listen "+
				"from the machines of brokers and clients", p.ID),
		})
	}
	return found
}
