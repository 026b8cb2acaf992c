package fsm

import (
	"testing"

	"namesrv/remoting/protocol"
)

var fifo = protocol.TopicTraits{Type: protocol.TypeFIFO, Order: protocol.Ordered}

// typed returns a registration of broker a in which all topics have the given traits.
func typed(traits protocol.TopicTraits) *Registration {
	r := reg("a", 0, "A")
	for i := range r.Topics {
		r.Topics[i].Traits = traits
	}
	return r
}

func traitsIn(s *State) protocol.TopicTraits { return s.Topic("t1").Queues[0].Traits }

func TestLearningTraitsKeepsAWipeAndRecordsNoEvent(t *testing.T) {
	w := newWorld(t)
	w.register(typed(protocol.TopicTraits{}))
	w.apply(WipeWrite("a"))
	lastEvent := w.state().history.Last()
	w.register(w.state().Difference(typed(fifo), lastEvent))
	if s := w.state(); traitsIn(s) != fifo || w.perm("t1", "a") != 4 || s.history.Last() != lastEvent {
		t.Errorf("traits %v, permission %d, new events %v", traitsIn(s), w.perm("t1", "a"), s.history.After(lastEvent))
	}
}

// A broker with brokerPermission=4 registers no traits.
func TestUnknownTraitsReplaceNothing(t *testing.T) {
	w, masked, key := newWorld(t), typed(protocol.TopicTraits{}), Key(typed(fifo).Cluster, "a", "A")
	w.register(typed(fifo))
	w.register(masked)
	w.apply(RemoveBrokers([]Removal{{Key: key, LogIndex: w.state().RegisteredByKey(key).LogIndex}}))
	if lost := w.state().Lost("a"); lost[0].Traits != fifo {
		t.Errorf("lost %v, want the traits %v", lost, fifo)
	}
	if w.register(masked); traitsIn(w.state()) != fifo {
		t.Errorf("after a restart: got %v, want %v", traitsIn(w.state()), fifo)
	}
}

func TestTraitsAreRestored(t *testing.T) {
	w, restored := newWorld(t), newWorld(t)
	w.register(typed(fifo))
	restore, err := NewRestore(w.state())
	if err != nil {
		t.Fatal(err)
	}
	if restored.apply(restore.Proposal("")); traitsIn(restored.state()) != fifo {
		t.Errorf("restored %v, want %v", traitsIn(restored.state()), fifo)
	}
}
