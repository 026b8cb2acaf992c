package fsm

import (
	"testing"

	"namesrv/remoting/protocol"
)

func dropOf(r *Registration, names ...string) Proposal {
	return DropTopics(TopicDrop{Key: Key(r.Cluster, r.Broker, r.Addr), Version: r.DataVersion, Topics: names})
}

func TestDropRemovesRoutesAndKeepsThemRestorable(t *testing.T) {
	w, master := newWorld(t), reg("a", 0, "A", topics("t1", "t2", "t3"))
	w.register(master)
	w.register(reg("b", 0, "B", topics("t1", "t2")))
	w.apply(dropOf(master, "t3", "t2", "unknown"))
	s := w.state()
	if s.Topic("t3") != nil || s.Topic("t2").has("a") || !s.Topic("t2").has("b") || !s.Topic("t1").has("a") || len(s.Lost("a")) != 2 {
		t.Errorf("t1 %v, t2 %v, t3 %v, lost %v", s.Topic("t1"), s.Topic("t2"), s.Topic("t3"), s.Lost("a"))
	}
	if w.register(master); w.state().Topic("t3") == nil || len(w.state().Lost("a")) > 0 {
		t.Error("the same registration does not bring the topics back")
	}
}

func TestDropOfAnotherVersionHasNoEffect(t *testing.T) {
	w, before := newWorld(t), reg("a", 0, "A", version(0, 1, 1))
	w.register(before)
	w.register(reg("a", 0, "A", topics("t1"), version(0, 1, 2)))
	if res := w.apply(dropOf(before, "t1")); res.Changed {
		t.Error("a topic was dropped although its master has just registered it")
	}
}

func TestDropLeavesTopicsToASlave(t *testing.T) {
	w, master := newWorld(t), reg("a", 0, "A")
	w.register(master)
	w.register(reg("a", 1, "S"))
	w.apply(dropOf(master, "t1"))
	if perm := w.perm("t1", "a"); perm != 4 || w.state().NeedsDrop("a", "t1") || w.apply(dropOf(master, "t1")).Changed {
		t.Errorf("permission %d, want 4 and nothing left to do", perm)
	}
	if lost := w.state().Lost("a"); len(lost) != 1 || lost[0].Declared.Perm != 6 {
		t.Errorf("lost %v, want t1 with its former permission", lost)
	}
	if w.register(master); w.perm("t1", "a") != 6 {
		t.Error("the topic stays read-only after the master has registered it")
	}
}

func TestForgettingRemovesRoutesFromLevel6(t *testing.T) {
	for level, isRouted := range map[uint32]bool{5: true, 6: false} {
		w := newWorld(t)
		w.register(reg("a", 0, "A", topics("t1", "t2", "t3"), version(0, 1, 9)))
		w.register(reg("a", 0, "A", topics("t1", "t2"), version(0, 2, 1)))
		w.apply(atVersion(ForgetLost("a"), level))
		if s := w.state(); (s.Topic("t3") != nil) != isRouted || s.Topic("t1") == nil || len(s.Lost("a")) > 0 {
			t.Errorf("level %d: t3 %v, lost %v", level, s.Topic("t3"), s.Lost("a"))
		}
	}
}

func TestForgettingSparesATopicThatWasRegisteredSingly(t *testing.T) {
	w := newWorld(t)
	w.register(reg("a", 0, "A", topics("t1", "t2", "t3", "t4"), version(0, 1, 9)))
	w.register(reg("a", 0, "A", topics("t1", "t2"), version(0, 2, 1)))
	w.apply(RegisterTopic("t3", []protocol.QueueData{{BrokerName: "a", Read: 1, Write: 1, Perm: 6}}))
	w.apply(ForgetLost("a"))
	if s := w.state(); s.Topic("t3") == nil || s.Topic("t4") != nil {
		t.Errorf("t3 %v, t4 %v, want only the first", s.Topic("t3"), s.Topic("t4"))
	}
}

func TestDropAtSlavesRemovesOnlyLeftovers(t *testing.T) {
	w, master := newWorld(t), reg("a", 0, "A")
	w.register(master)
	w.register(reg("a", 1, "S"))
	w.apply(dropOf(master, "t1"))
	key := Key(master.Cluster, master.Broker, master.Addr)
	w.apply(DropTopics(TopicDrop{Key: key, Version: master.DataVersion, Topics: []string{"t1", "t2"}, Reason: SlavesLack}))
	if s := w.state(); s.Topic("t1") != nil || s.Topic("t2") == nil || len(s.Lost("a")) != 1 {
		t.Errorf("t1: %v, t2: %v, lost: %v; want only t1 removed, and restorable", s.Topic("t1"), s.Topic("t2"), s.Lost("a"))
	}
}

func TestEndOfWipeKeepsLeftoversReadable(t *testing.T) {
	w, master := newWorld(t), reg("a", 0, "A")
	w.register(master)
	w.register(reg("a", 1, "S"))
	w.apply(dropOf(master, "t1"))
	if w.apply(atVersion(EndWipe("a"), 7)); w.perm("t1", "a") != 4 {
		t.Errorf("permission %d, want 4", w.perm("t1", "a"))
	}
}
