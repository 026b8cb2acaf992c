package findings

import (
	"strings"
	"testing"
)

func TestRepeatedRefusalsAreReportedOnce(t *testing.T) {
	refused, slave := RepeatedRefusal{"a", "stray:1", 0, true}, RepeatedRefusal{"a", "slave:1", 3, false}
	s := &Input{Peers: peers("n1", "n2", "n3")}
	s.Peers[0].RepeatedRefusals, s.Peers[1].RepeatedRefusals = []RepeatedRefusal{refused, slave}, []RepeatedRefusal{slave, refused}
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
