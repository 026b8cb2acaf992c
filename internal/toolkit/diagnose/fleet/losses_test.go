package fleet

import (
	"slices"
	"testing"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// masterWith registers a master whose topics have the given numbers of queues. With 0, a topic is closed.
func masterWith(name string, counter int64, queues map[string]int32) fsm.Proposal {
	r := &fsm.Registration{Cluster: "C", Broker: name, Addr: name + ":1", HasTable: true}
	r.DataVersion.Counter = counter
	r.Topics = []protocol.TopicConfig{{Name: "TBW102", Perm: 7}, {Name: name, Perm: 7}}
	for topic, n := range queues {
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: topic, ReadQueueNums: n, WriteQueueNums: n, Perm: min(4+n, 6)})
	}
	return fsm.RegisterBroker(r)
}

// removalOf removes the master of a group, if it is registered.
func removalOf(state *fsm.State, name string) fsm.Proposal {
	removal := fsm.Removal{Key: fsm.Key("C", name, name+":1")}
	if l := state.RegisteredByKey(removal.Key); l != nil {
		removal.LogIndex = l.LogIndex
	}
	return fsm.RemoveBrokers([]fsm.Removal{removal})
}

func TestBrokersWithSoleLoss(t *testing.T) {
	state := fsm.New().State()
	after := func(what string, command fsm.Proposal, want ...string) {
		t.Helper()
		var err error
		if state, err = state.After(command); err != nil {
			t.Fatal(err)
		}
		if got := Of(state).BrokersWithSoleLoss(); !slices.Equal(got, want) {
			t.Errorf("after %s: %v, want %v", what, got, want)
		}
	}
	after("the start", masterWith("x", 5, map[string]int32{"moved": 4}))
	after("a return without the topic", masterWith("x", 1, nil), "x")
	after("an unfinished restore", masterWith("x", 2, map[string]int32{"moved": 0}), "x")
	after("its move to another broker", masterWith("y", 1, map[string]int32{"moved": 4}))
	after("the stop of that broker", removalOf(state, "y"))
}
