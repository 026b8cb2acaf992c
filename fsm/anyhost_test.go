package fsm

import (
	"fmt"
	"slices"
	"testing"

	"namesrv/remoting/protocol"
)

// TestAnyHostIsBelieved covers a broker whose source address has changed, also if the rules of level 1 have stored its
// first registrations.
func TestAnyHostIsBelieved(t *testing.T) {
	for _, level1 := range []bool{false, true} {
		t.Run(fmt.Sprint("begun at level 1: ", level1), func(t *testing.T) {
			w := newWorld(t)
			if level1 {
				w.level = 1
			}
			w.apply(from("10.0.0.1", RegisterBroker(reg("x", 0, "A"))))
			w.apply(from("10.0.0.2", RegisterBroker(reg("x", 0, "A", topics("t1", "t2", "t3")))))
			w.level = Level

			r := reg("x", 0, "A", topics("t1", "t2", "t3"), mappings(mapping("t2", "x", 1)))
			r.TimeoutMillis = 5000
			w.apply(from("10.0.0.2", RegisterBroker(r)))
			w.apply(from("10.0.0.3", RegisterTopic("t1", []protocol.QueueData{{BrokerName: "x", Read: 8, Write: 8, Perm: 4}})))
			if perm, epochs, timeout := w.perm("t1", "x"), w.epochs("t2"), w.registrationOf(r).TimeoutMillis; perm != 4 || len(epochs) != 1 || timeout != 5000 {
				t.Errorf("permission %d, mappings %v, timeout %d; want 4, one and 5000", perm, epochs, timeout)
			}
			if res := w.apply(from("10.0.0.4", RegisterBroker(r))); res.Changed {
				t.Error("the same registration from another address has changed the tables")
			}
			if w.remove(r); !slices.Equal(w.lost("x"), []string{"t1", "t2", "t3"}) {
				t.Errorf("lost topics %v, want all three", w.lost("x"))
			}
		})
	}
}

// TestNewMasterRegistersInParts promises that the topics of later parts keep their routes while a new master registers.
func TestNewMasterRegistersInParts(t *testing.T) {
	w := newWorld(t)
	parts := [][]string{{"a", "b"}, {"c", "d"}}
	for _, addr := range []string{"10.0.0.1", "10.0.0.2"} {
		for i, part := range parts {
			w.apply(from(addr, RegisterBroker(reg("x", 0, addr+":1", topics(part...)))))
			if n := w.state().TopicsAt("x"); addr == "10.0.0.2" && n != 4 {
				t.Errorf("%d topics after part %d of the new master, want 4", n, i)
			}
		}
	}
}

// TestBrokersMayUseTheLastTenth promises that brokers of any size can register when KV entries have filled the tables.
func TestBrokersMayUseTheLastTenth(t *testing.T) {
	w := newWorld(t)
	w.set("maxTableBytes", "2000000")
	w.fillWithKV()
	if res := w.register(reg("x", 0, "A", topics(manyNames(300)...), mappings(mapping("static", "x", 1)))); res.Remark != "" {
		t.Errorf("a broker that fits is refused: %s", res.Remark)
	}
	if res := w.register(reg("y", 0, "B", topics(manyNames(2000)...))); res.Remark == "" || w.state().Bytes() > 2000000 {
		t.Errorf("a broker that does not fit is accepted: the tables have %d bytes", w.state().Bytes())
	}
}

// TestTopicLimitIsTheSameForAll promises that a broker name can have twice the topics of one registration, whoever adds them.
func TestTopicLimitIsTheSameForAll(t *testing.T) {
	w := newWorld(t)
	w.set("maxTopicsPerRegistration", "2")
	w.apply(from("10.0.0.1", RegisterBroker(reg("x", 0, "A"))))
	w.apply(from("10.0.0.2", RegisterBroker(reg("x", 0, "A", topics("t2", "t3")))))
	for _, topic := range []string{"t4", "t5"} {
		res := w.apply(from("10.0.0.3", RegisterTopic(topic, []protocol.QueueData{{BrokerName: "x", Perm: 6}})))
		if refused := res.Code != protocol.Success; refused != (topic == "t5") {
			t.Errorf("%s: %+v", topic, res)
		}
	}
}
