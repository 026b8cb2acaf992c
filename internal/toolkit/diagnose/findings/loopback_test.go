package findings

import (
	"testing"

	"namesrv/internal/peerreport"
)

func TestLoopbackPorts(t *testing.T) {
	at := func(flag string, others ...Peer) Input {
		return Input{Peers: append([]Peer{{ID: "n1", Responded: true, LoopbackPorts: []peerreport.LoopbackPort{{Flag: flag, Notice: "It resolves to 127.0.1.1"}}}}, others...)}
	}
	used := at("--listen")
	used.Groups = []Group{{Name: "b", Brokers: []Broker{{Peers: []string{"n1"}}}}}
	testRule(t, loopbackPorts, []ruleTest{
		{"a peer is missing", at("--peer-listen", Peer{ID: "n2"}), []string{"Peers on other machines cannot reach peer n1"}},
		{"all peers on one machine", at("--peer-listen", Peer{ID: "n2", Responded: true}), nil},
		{"no other peers", at("--peer-listen"), nil},
		{"no broker", at("--listen outside"), []string{"Brokers and clients on other machines cannot reach peer n1"}},
		{"a broker on the same machine", used, nil},
		{"the HTTP port", at("--admin-listen"), nil},
	})
}
