package findings

import (
	"strings"
	"testing"

	"namesrv/internal/peerreport"
)

func TestRepeatedRefusalsAreReportedOnce(t *testing.T) {
	refused := peerreport.RepeatedRefusal{Broker: "a", Addr: "stray:1", IsRefused: true}
	slave := peerreport.RepeatedRefusal{Broker: "a", Addr: "slave:1", ID: 3}
	s := &Input{Peers: peers("n1", "n2", "n3")}
	s.Peers[0].RepeatedRefusals, s.Peers[1].RepeatedRefusals = []peerreport.RepeatedRefusal{refused, slave}, []peerreport.RepeatedRefusal{slave, refused}
	for addr, found := range map[string][]Finding{"stray:1": refusedIDs(s), "slave:1": slavesWithoutMaster(s)} {
		if len(found) != 1 || !strings.Contains(found[0].Title, addr) {
			t.Fatalf("for %s, found %+v", addr, found)
		}
		for line := range strings.Lines(found[0].Fix) {
			if !strings.HasPrefix(line, "#") {
				t.Errorf("pasting the fix would run %q", line)
			}
		}
	}
}
