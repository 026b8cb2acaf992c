package findings

import (
	"testing"

	"namesrv/internal/peerreport"
)

func TestRefusedClients(t *testing.T) {
	refusing := peers("n1", "n2")
	refusing[1].Refusals = []peerreport.RefusedClient{{Client: "10.0.0.5", Reason: "plain text", Advice: "use TLS"}, {Client: "10.0.0.6", Reason: "bad certificate", Advice: "renew"}}
	testRule(t, refusedClients, []ruleTest{
		{"two clients", Input{Peers: refusing}, []string{"Peer n2 refuses connections from 10.0.0.5: plain text", "Peer n2 refuses connections from 10.0.0.6: bad certificate"}},
	})
}
