package fsm

import (
	"bytes"
	"fmt"
	"testing"

	"namesrv/remoting/protocol"
)

// fromLevel12 is like fromLevel11. It restarts the peer between the scenario and the check of its result.
func fromLevel12(t *testing.T, run func(w *world), isRight func(*State) bool) {
	t.Helper()
	for level, want := range map[uint32]bool{11: false, 12: true} {
		w := newWorldAt(t, level)
		run(w)
		if err := w.f.RestoreSnapshot(bytes.NewReader(w.snapshot())); err != nil {
			t.Fatal(err)
		}
		if got := isRight(w.state()); got != want {
			t.Errorf("level %d: the result is right: %t, want %t", level, got, want)
		}
	}
}

func TestDroppedListsKeepTheirCluster(t *testing.T) {
	fromLevel12(t, func(w *world) {
		for i := range maxLostGroups + 1 {
			w.register(reg(fmt.Sprint("x", i), 0, "A", cluster("other"), atLevel(int(w.level))))
			w.removeAll()
		}
	}, func(s *State) bool { return s.StoppedIn(s.DroppedLists()[0]) == "other" })
}

func TestDeletionsInOneClusterDisplaceOnlyItsOwn(t *testing.T) {
	many := make([]string, maxDeletedTopics)
	for i := range many {
		many[i] = fmt.Sprint("test-", i)
	}
	fromLevel12(t, func(w *world) {
		w.apply(ChangeSettings(map[string]string{"deleteTopicWithBrokerRegistration": "true"}))
		w.register(reg("a", 0, "A", atLevel(int(w.level))))
		w.apply(DeleteTopic("t1", ""))

		other := reg("b", 0, "B", cluster("other"), topics(many...), atLevel(int(w.level)))
		w.register(other)
		w.apply(DropTopics(TopicDrop{Key: Key("other", "b", "B"), Version: other.DataVersion, Topics: many}))
	}, func(s *State) bool { return s.DeletedTopic("t1") != nil && s.deleted.byName.Len() == maxDeletedTopics })
}

func closeT1(r *Registration) {
	r.Topics[0].ReadQueueNums, r.Topics[0].WriteQueueNums, r.Topics[0].Perm = 0, 0, 4
}

func TestUnfinishedRestoreServesNothing(t *testing.T) {
	w := worldWithoutT1(t)
	w.register(reg("x", 0, "A", closeT1))
	if w.state().IsServed("t1") {
		t.Error("the closed topic counts as served")
	}
}

func TestUnfinishedUndeletionStaysDeleted(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))
	w.apply(DeleteTopic("t1", ""))
	staysDeleted := func() bool { return w.state().StaysDeleted(w.state().DeletedTopic("t1")) }
	if w.register(reg("x", 0, "A", closeT1)); w.state().Topic("t1") == nil || !staysDeleted() {
		t.Errorf("without queues, the topic has the route %v, and stays deleted: %v", w.state().Topic("t1"), staysDeleted())
	}
	if w.register(reg("x", 0, "A")); staysDeleted() {
		t.Error("the topic stays deleted although it has its queues")
	}
}

func TestDeletingAnUnfinishedUndeletionKeepsTheSettings(t *testing.T) {
	fifo := func(r *Registration) { r.Topics[0].Traits.Type = protocol.TypeFIFO }
	fromLevel12(t, func(w *world) {
		w.register(reg("x", 0, "A", fifo, atLevel(int(w.level))))
		w.apply(DeleteTopic("t1", ""))
		w.register(reg("x", 0, "A", fifo, closeT1, atLevel(int(w.level))))
		w.apply(DeleteTopic("t1", ""))
	}, func(s *State) bool { return s.DeletedTopic("t1").Queues[0].Settings.Read == 8 })
}

// TestReturningMasterKeepsLMQReadOnly covers brokers with enableSingleTopicRegister, which send only request 217 for an LMQ.
func TestReturningMasterKeepsLMQReadOnly(t *testing.T) {
	const lmq = "%LMQ%q"
	setPerm := func(w *world, perm int32) {
		w.apply(RegisterTopic(lmq, []protocol.QueueData{{BrokerName: "x", Read: 1, Write: 1, Perm: perm}}))
	}
	for name, before := range map[string]func(*world){
		"new topic":          func(*world) {},
		"from request 217":   func(w *world) { setPerm(w, 6) },
		"from a table":       func(w *world) { w.register(reg("x", 0, "A", topics(lmq), perms(6))) },
		"wiped at that time": func(w *world) { setPerm(w, 6); w.apply(WipeWrite("x")) },
	} {
		t.Run(name, func(t *testing.T) {
			fromLevel12(t, func(w *world) {
				master := reg("x", 0, "A")
				w.register(master)
				w.register(reg("x", 1, "B"))
				before(w)
				setPerm(w, protocol.PermRead)
				w.remove(master)
				w.register(master)
			}, func(s *State) bool { return s.Topic(lmq).Queue("x").Perm == protocol.PermRead })
		})
	}
}

func TestReturningMasterReopensWipedLMQ(t *testing.T) {
	w, master := newWorld(t), reg("x", 0, "A")
	w.register(master)
	w.register(reg("x", 1, "B"))
	for _, perm := range []int32{4, 6} {
		w.apply(RegisterTopic("%LMQ%q", []protocol.QueueData{{BrokerName: "x", Read: 1, Write: 1, Perm: perm}}))
	}
	w.apply(WipeWrite("x"))
	w.remove(master)
	w.register(master)
	if got := w.perm("%LMQ%q", "x"); got != 6 {
		t.Errorf("permission %d, want 6", got)
	}
}

// TestRestartedMasterHasNotLostLMQ covers an LMQ from request 217, and one from an incremental registration.
func TestRestartedMasterHasNotLostLMQ(t *testing.T) {
	fromLevel12(t, func(w *world) {
		master := reg("x", 0, "A")
		w.register(master)
		w.register(reg("x", 1, "B"))
		w.register(reg("x", 0, "A", topics("%LMQ%a")))
		w.apply(RegisterTopic("%LMQ%b", []protocol.QueueData{{BrokerName: "x", Read: 1, Write: 1, Perm: 6}}))
		w.remove(master)
		w.register(master)
	}, func(s *State) bool { return len(s.Lost("x")) == 0 && s.IsServed("%LMQ%a") && s.IsServed("%LMQ%b") })
}
