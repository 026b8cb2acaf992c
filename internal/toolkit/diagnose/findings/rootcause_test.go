package findings

import (
	"testing"

	"namesrv/admin/api"
)

// TestOneCauseIsOneProblem promises that two dead peers of three are reported once, with all findings under that report.
func TestOneCauseIsOneProblem(t *testing.T) {
	self := isolatedPeer("n1", api.CauseNoLeader)
	self.Isolation.Differing = []string{"broker-a"}
	found := new(FirstSeen).Check(&Input{Now: now, Peers: []Peer{self, {ID: "n2"}, {ID: "n3"}}})
	if problems := Problems(Reported(found)); len(problems) != 1 || problems[0].Rule != "majority-lost" || len(problems[0].Effects) != 3 {
		t.Errorf("got %+v", problems)
	}
}
