package findings

import (
	"strings"
	"testing"
)

func TestDifferentTables(t *testing.T) {
	one := peers("n1", "n2", "n3")
	one[0].Outvoted = true
	testRule(t, differentTables, []ruleTest{
		{"equal", Input{Peers: peers("n1", "n2")}, nil},
		{"outvoted", Input{Peers: one}, []string{"Peer n1 has diverged: its tables differ from those of the majority of voters"}},
		{"no majority", Input{Peers: peers("n1", "n2"), Disputed: true}, []string{"The peers' tables have diverged, and no majority agrees on a checksum"}},
	})
}

// TestOutvotedLeaderHandsOverFirst promises that the leadership goes to a running voter with the right tables before the
// leader is replaced.
func TestOutvotedLeaderHandsOverFirst(t *testing.T) {
	all := peers("n1", "n2", "n3", "n4")
	all[0].Outvoted, all[0].Address, all[1].Responded, all[2].Learner = true, "n1:9875", false, true
	for _, leads := range []bool{false, true} {
		all[0].Leader = leads
		fix := differentTables(&Input{Peers: all})[0].Fix
		if strings.HasPrefix(fix, "namesrv cluster transfer n4\n") != leads || !strings.HasSuffix(fix, ": namesrv cluster join n1 n1:9875 --replace") {
			t.Errorf("leader %v:\n%s", leads, fix)
		}
	}
}
