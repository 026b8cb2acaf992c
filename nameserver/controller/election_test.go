package controller

import (
	"context"
	"testing"

	"namesrv/cluster"
	"namesrv/fsm/elections"
	"namesrv/nameserver/brokerclient"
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

// logEnds is a network of brokers that report where their logs end.
type logEnds map[string]string

func (l logEnds) InvokeSync(_ context.Context, addr string, _ *protocol.Command) (*protocol.Command, error) {
	return &protocol.Command{Code: protocol.Success, Body: []byte(`{"maxOffset":` + l[addr] + `}`)}, nil
}

// TestSlaveWithRareHeartbeatsIsElected covers a slave that responds, although it is between two heartbeats.
func TestSlaveWithRareHeartbeatsIsElected(t *testing.T) {
	set := &elections.Set{Name: "a", Master: 1, InSync: []int64{1, 2},
		Members: []elections.Member{{ID: 1, Addr: "master"}, {ID: 2, Addr: "slave"}}}
	brokers := brokerclient.New(brokerclient.Config{Pooled: logEnds{"master": "5", "slave": "10"}})
	for w, master := range map[wish]Status{{id: 1}: {Alive: true, Beating: true}, anyBroker: {}} {
		f := electionFacts{set: set, known: map[int64]Status{1: master, 2: {Alive: true}}, wish: w}
		if winner, err := decideElection(f.withLogEnds(t.Context(), brokers)); winner != 2 || err != nil {
			t.Errorf("%+v: got %d and %v, want the slave", w, winner, err)
		}
	}
}
