package liveness

import (
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/pauseclock"
	"namesrv/remoting/protocol"
)

func TestMasterOfOrderedTopic(t *testing.T) {
	s := NewSessions(store.NewTables(), pauseclock.NewClock(), noBrokerResponds())
	s.tables.Apply(1, time.Now(), decoded(t, fsm.PutKV(fsm.OrderNamespace, "configured", "configured:8")))
	index := uint64(1)
	for name, tc := range map[string]struct {
		traits protocol.TopicTraits
		want   bool
	}{
		"fifo":       {protocol.TopicTraits{Type: protocol.TypeFIFO}, true},
		"flagged":    {protocol.TopicTraits{Type: protocol.TypeNone, Order: protocol.Ordered}, true},
		"configured": {protocol.TopicTraits{Type: protocol.TypeNormal}, true},
		"normal":     {protocol.TopicTraits{Type: protocol.TypeNormal}, false},
		"unknown":    {protocol.TopicTraits{}, false},
	} {
		r := &fsm.Registration{Cluster: "c", Broker: name, Addr: name + ":1", HasTable: true,
			Topics: []protocol.TopicConfig{
				{Name: name, WriteQueueNums: 8, Perm: 6, Traits: tc.traits}, {Name: "shared", WriteQueueNums: 8, Perm: 6},
			}}
		index++
		s.tables.Apply(index, time.Now(), decoded(t, fsm.RegisterBroker(r)))
		if got := s.isMasterOfOrderedTopic(fsm.Key(r.Cluster, r.Broker, r.Addr)); got != tc.want {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
