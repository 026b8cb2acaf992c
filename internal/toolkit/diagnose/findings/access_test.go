package findings

import (
	"strings"
	"testing"

	"namesrv/internal/peerreport"
)

func TestDeniedCallerIsOneFindingForAllPeers(t *testing.T) {
	d := []peerreport.DeniedCaller{{Caller: "10.0.0.1", Broker: "b", Why: "it lacks a role", Remedy: "add\na rule", Enforced: true}}
	found := deniedCallers(&Input{Peers: []Peer{{ID: "n1", Responded: true, Denied: d}, {ID: "n2", Responded: true, Denied: d}}})
	if len(found) != 1 || found[0].Title != "10.0.0.1 is refused by n1, n2: it lacks a role" || found[0].About[0].Name != "b" || strings.Contains(found[0].Fix, "\n") {
		t.Errorf("%+v", found)
	}
}

func TestDifferentKeysBlameTheMinority(t *testing.T) {
	var s Input
	for id, keys := range map[string]string{"n1": "a", "n2": "a", "n3": "b"} {
		s.Peers = append(s.Peers, Peer{ID: id, Responded: true, AccessKeys: keys})
	}
	if found := differentKeys(&s); len(found) != 1 || found[0].About[0].Name != "n3" {
		t.Errorf("%+v", found)
	}
}
