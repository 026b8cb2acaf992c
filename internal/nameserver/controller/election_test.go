package controller

import (
	"context"
	"testing"

	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/remoting/protocol"
)

// TestEpochOfAnElection promises that an election skips epochs only if it must.
func TestEpochOfAnElection(t *testing.T) {
	for reported, want := range map[int32]int32{8: 0, 40: 40, masters.MaxForeignEpoch + 1: 0} {
		known := map[int64]BrokerStatus{1: {}, 2: {End: protocol.LogEnd{Epoch: reported}}}
		if got := electionOf(&masters.Record{MasterEpoch: 8}, known, 1).Above; got != want {
			t.Errorf("reported epoch %d: the new one is above %d, want %d", reported, got, want)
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
	record := &masters.Record{Name: "a", Master: 1, InSync: []int64{1, 2},
		Members: []masters.GroupMember{{ID: 1, Addr: "master"}, {ID: 2, Addr: "slave"}}}
	brokers := brokerclient.New(brokerclient.Config{Pooled: logEnds{"master": "5", "slave": "10"}})
	for w, master := range map[electionRequest]BrokerStatus{{id: 1}: {Alive: true, Beating: true}, anyBroker: {}} {
		f := electionFacts{record: record, known: map[int64]BrokerStatus{1: master, 2: {Alive: true}}, request: w}
		f.queryLogEnds(t.Context(), brokers)
		if winner, err := decideElection(f); winner != 2 || err != nil {
			t.Errorf("%+v: got %d and %v, want the slave", w, winner, err)
		}
	}
}
