package controller

import (
	"testing"

	"namesrv/cluster"
	"namesrv/fsm/elections"
	"namesrv/remoting/protocol"
)

// TestEpochOfAnElection promises that an election skips epochs only if it must, and if all peers can.
func TestEpochOfAnElection(t *testing.T) {
	for _, tc := range []struct {
		reported, want int32
		oldPeers       bool
	}{{8, 0, false}, {40, 40, false}, {40, 0, true}, {elections.MaxForeignEpoch + 1, 0, false}} {
		known := map[int64]Status{1: {}, 2: {End: protocol.LogEnd{Epoch: tc.reported}}}
		got, err := proposeElection(electionOf(&elections.Set{MasterEpoch: 8}, known, 1), func(change elections.Elect) (int32, error) {
			if tc.oldPeers && change.Above != 0 {
				return 0, cluster.ErrTooNew
			}
			return change.Above, nil
		})
		if got != tc.want || err != nil {
			t.Errorf("%+v: got %d and %v", tc, got, err)
		}
	}
}
