package findings

import (
	"strings"
	"testing"

	"namesrv/internal/peerreport"
)

// The reason quotes files, so it must stay a comment. The backup is the only command, and precedes the repair.
func TestFailingRestartWithMissingData(t *testing.T) {
	s := &Input{Peers: peers("n1", "n2", "n3")}
	s.Peers[1].Restart = &peerreport.RestartProblem{Reason: "first\nsecond\rthird", LacksData: true}
	found := failingRestarts(s)
	if len(found) != 1 || !strings.HasPrefix(found[0].Fix, "# first; second?third\nnamesrv snapshot save ") {
		t.Errorf("%+v", found)
	}
}
