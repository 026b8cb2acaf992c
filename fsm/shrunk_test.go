package fsm

import (
	"testing"

	"namesrv/remoting/protocol"
)

func halveT1(r *Registration) { r.Topics[0].ReadQueueNums, r.Topics[0].WriteQueueNums = 4, 4 }

// worldWithoutT1 has a master that has restarted without the topic t1.
func worldWithoutT1(t *testing.T) *world {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))
	w.removeAll()
	w.register(reg("x", 0, "A", topics("t2", "t3")))
	return w
}

func TestShrunkTopicStaysLost(t *testing.T) {
	small := reg("x", 0, "A", halveT1)
	single := func(queues int32, level uint32) Proposal {
		q := protocol.QueueData{BrokerName: "x", Read: queues, Write: queues, Perm: 6}
		return atVersion(RegisterTopic("t1", []protocol.QueueData{q}), level)
	}
	table, restart := RegisterBroker(small), RegisterBroker(reg("x", 0, "B", halveT1))
	for name, tt := range map[string]struct {
		commands []Proposal
		isShrunk bool
	}{
		"table":                  {[]Proposal{table}, true},
		"request 217":            {[]Proposal{single(4, 10)}, true},
		"another restart":        {[]Proposal{table, restart}, true},
		"restored by a table":    {[]Proposal{table, RegisterBroker(reg("x", 0, "A"))}, false},
		"restored by 217":        {[]Proposal{table, single(8, 10)}, false},
		"dismissed":              {[]Proposal{table, atVersion(ForgetLost("x"), 10)}, false},
		"reduced on purpose":     {[]Proposal{single(8, 10), table, restart}, false},
		"table at level 8":       {[]Proposal{RegisterBroker(reg("x", 0, "A", atLevel(8), halveT1))}, false},
		"request 217 at level 9": {[]Proposal{single(4, 9)}, false},
	} {
		w := worldWithoutT1(t)
		for _, command := range tt.commands {
			w.apply(command)
		}
		if s := w.state(); s.IsShrunk("x", "t1") != tt.isShrunk || !s.IsServed("t1") {
			t.Errorf("%s: lost %v, served: %v", name, s.Lost("x"), s.IsServed("t1"))
		}
	}
}

func TestShrunkTopicStaysWiped(t *testing.T) {
	w, small := worldWithoutT1(t), reg("x", 0, "A", halveT1)
	w.register(small)
	w.apply(WipeWrite("x"))
	if w.register(small).Changed {
		t.Errorf("a repeated registration has changed the tables; t1 has permission %d", w.perm("t1", "x"))
	}
}

func TestShrunkByTakeover(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))
	w.register(reg("x", 1, "B"))
	w.register(reg("x", 0, "B", halveT1))
	if !w.state().IsShrunk("x", "t1") || len(w.lost("x")) != 1 {
		t.Errorf("lost %v, want t1 with 8 queues", w.state().Lost("x"))
	}
}

func TestLostTopicsHaveCountsOfRequest217(t *testing.T) {
	resized := func(level uint32, queues int32) *world {
		w := newWorldAt(t, level)
		w.register(reg("x", 0, "A"))
		w.register(reg("x", 1, "B"))
		q := protocol.QueueData{BrokerName: "x", Read: queues, Write: queues, Perm: 6}
		w.apply(atVersion(RegisterTopic("t1", []protocol.QueueData{q}), level))
		return w
	}
	w := resized(10, 16)
	if w.register(reg("x", 0, "B")); !w.state().IsShrunk("x", "t1") {
		t.Error("a takeover with 8 of 16 queues is not reported")
	}
	w = resized(10, 4)
	w.removeAll()
	if w.register(reg("x", 0, "A", halveT1)); len(w.lost("x")) > 0 {
		t.Errorf("lost %v after an intended reduction and a restart", w.lost("x"))
	}
	for level, queues := range map[uint32]int32{9: 8, 10: 4} {
		w = resized(level, 4)
		w.apply(WipeWrite("x"))
		w.removeAll()
		if got := w.state().Lost("x")[0].Declared; got != (QueueSettings{Read: queues, Write: queues, Perm: 6}) {
			t.Errorf("level %d remembers %+v", level, got)
		}
	}
}
