package findings

import "fmt"

// refusedClients finds clients whose connections a peer refuses because of TLS, a PROXY header or another protocol.
// The clients see only a closed connection, so their logs do not show the reason.
func refusedClients(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		for _, r := range p.Refusals {
			found = append(found, Finding{
				Title: fmt.Sprintf("Peer %s refuses connections from %s: %s", p.ID, r.Client, r.Reason),
				Affects: "This client gets no routes from the peer. If it is a broker, " +
					"it cannot register its topics there either.",
				About:  about(kindPeer, p.ID),
				Fix:    byHand("%s", r.Advice),
				Blocks: true, reach: oneClient,
				detail: p.ID + " " + r.Advice,
			})
		}
	}
	return found
}
