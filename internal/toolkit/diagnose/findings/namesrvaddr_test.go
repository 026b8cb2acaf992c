package findings

import (
	"strings"
	"testing"
)

func TestUpdateBrokerConfigIsTheLastResort(t *testing.T) {
	timedOut := withFirstPeerDown()
	timedOut.Died = []DeadGroup{{Name: "b", Address: "h:1", Time: now, Why: "silent for 120 s"}}
	for _, f := range []Finding{
		brokersAtSomePeers(withFirstPeerDown(group("b", "h:1", "n2")))[0],
		orphanedBrokers(withFirstPeerDown(group("b", "h:1")))[0],
		deadBrokers(timedOut)[0],
	} {
		before, _, found := strings.Cut(f.Fix, "\n# mqadmin updateBrokerConfig")
		if !found {
			t.Errorf("%s: want the command as a comment:\n%s", f.Title, f.Fix)
		}
		wantParts(t, Finding{Fix: before}.Finding, "namesrvAddr=n1:9876;n2:9876;n3:9876", "pitfalls")
		if lines := strings.Count(before, "\n") + 1; lines > 4 {
			t.Errorf("%s: %d lines before the command", f.Title, lines)
		}
	}
}

func TestBrokerOfRemovedPeerIsNoNetworkFailure(t *testing.T) {
	var h FirstSeen
	h.Check(&Input{Peers: peers("n1", "n2", "n3"), Groups: []Group{group("b", "h:1", "n3")}})
	s := &Input{Now: now, Peers: peers("n1", "n2"), Died: []DeadGroup{{Name: "b", Address: "h:1", Time: now,
		Why: "silent for 120 s: the process hangs, or its machine or network has failed"}}}
	f := h.Check(s)[0]
	wantParts(t, f.Finding, "only to n3", "namesrvAddr")
	if strings.Contains(f.Affects, "network") {
		t.Error(f.Affects)
	}
	wantParts(t, new(FirstSeen).Check(s)[0].Finding, "namesrvAddr", "4.9.4") // a restarted peer has forgotten the connections
}
