package fsm

import (
	"bytes"
	"fmt"
	"testing"

	"namesrv/fsm/masters"
)

// fromLevel11 runs a scenario that reports whether its result is right. Level 10 must keep the wrong one, because its
// log entries are replayed.
func fromLevel11(t *testing.T, isRight func(w *world) bool) {
	t.Helper()
	for level, want := range map[uint32]bool{10: false, 11: true} {
		if got := isRight(newWorldAt(t, level)); got != want {
			t.Errorf("level %d: the result is right: %t, want %t", level, got, want)
		}
	}
}

func TestReplacingADeadMasterRevealsShrunkTopics(t *testing.T) {
	for name, addr := range map[string]string{"a new broker": "N", "its slave": "B"} {
		w := newWorld(t)
		w.register(reg("x", 0, "A", version(3, 1, 1)))
		w.register(reg("x", 2, "B", version(3, 1, 1)))
		successor := reg("x", 0, addr, halveT1)
		successor.ReplacesRival = true
		w.register(successor)
		if master, _ := w.state().BrokerGroup("x").Addr(0); master != addr {
			t.Errorf("%s: the master is %s", name, master)
		}
		if !w.state().IsShrunk("x", "t1") {
			t.Errorf("%s: t1 is not shrunk", name)
		}
	}
}

func TestElectedMasterThatStaysSlave(t *testing.T) {
	w := newWorld(t)
	w.set("enableControllerInNamesrv", "true")
	w.apply(ChangeMasterRecord("x", masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: 1, Addr: "A"}}))
	w.apply(ChangeMasterRecord("x", masters.Join{Cluster: "c", ID: 1, Addr: "A"}))
	w.apply(ChangeMasterRecord("x", masters.Elect{Winner: 1, Above: 1}))
	w.register(reg("x", 0, "A", version(2, 1, 1)))
	asSlave := reg("x", 1, "A", version(1, 1, 1))
	if w.register(asSlave); w.members("x") != "0=A" {
		t.Fatalf("a late registration has led to %s", w.members("x"))
	}
	asSlave.StaysSlave = true
	if w.state().Preview(asSlave).IsUnchanged() {
		t.Error("the preview ignores the decision")
	}
	if w.register(asSlave); w.members("x") != "1=A" {
		t.Errorf("the members are %s", w.members("x"))
	}
}

func TestShrunkTopicIsWritableWhenItsMasterReturns(t *testing.T) {
	fromLevel11(t, func(w *world) bool {
		first := reg("x", 0, "A", acting(ActingTrue), topics("a1", "a2"))
		second := reg("x", 0, "A", acting(ActingTrue))
		w.register(first)
		w.register(second)
		w.removeAll()
		halveT1(second)
		w.register(first)
		w.register(second)
		w.register(reg("x", 1, "B", acting(ActingTrue)))
		if w.remove(first); !w.state().IsShrunk("x", "t1") || w.perm("t1", "x") != 4 {
			t.Fatalf("level %d: t1 is not shrunk and read-only", w.level)
		}
		if w.register(first); w.perm("t1", "x") != 4 {
			t.Errorf("level %d: t1 is writable although the master may not have it", w.level)
		}
		w.register(second)
		isWritable := w.perm("t1", "x") == 6

		w.apply(WipeWrite("x"))
		w.register(first)
		if w.register(second); w.perm("t1", "x") != 4 {
			t.Errorf("level %d: a repeated table has ended a wipe", w.level)
		}
		return isWritable
	})
}

func TestUsersReplyTopicCanBeLost(t *testing.T) {
	fromLevel11(t, func(w *world) bool {
		w.register(reg("x", 0, "A", topics("c_REPLY_TOPIC", "%RETRY%g_REPLY_TOPIC", "orders_REPLY_TOPIC")))
		if !w.state().CanLose("x", "orders_REPLY_TOPIC") {
			t.Error("CanLose is false")
		}
		w.removeAll()
		lost := w.state().SystemTopics().LostByUsers("x")
		isLost := len(lost) == 1 && lost[0].Name == "orders_REPLY_TOPIC"
		if len(w.state().Lost("x")) != len(lost) {
			t.Errorf("level %d: the list has %v", w.level, w.state().Lost("x"))
		}
		return isLost
	})
}

func TestReplayDoesNotUndoAnUnregistration(t *testing.T) {
	for _, isListed := range []bool{false, true} {
		w, r, registered := newWorld(t), reg("x", 0, "A"), uint64(0)
		if isListed {
			w.register(r)
			registered = w.index
		}
		journal := ReplayJournal([]JournalEntry{journaled(t, RegisterBroker(r), w.index)})
		w.apply(Unregister(Key("c", "x", "A"), registered))
		must(0, w.f.RestoreSnapshot(bytes.NewReader(w.snapshot())))
		w.millis += stoppingMillis - 1
		if w.apply(journal); w.members("x") != "" {
			t.Errorf("listed %t: the replay has listed a stopping broker", isListed)
		}
		w.millis++
		if w.apply(journal); w.members("x") != "0=A" {
			t.Errorf("listed %t: a broker that has restarted at an isolated peer stays out", isListed)
		}
	}
}

func TestRegistrationAfterAnUnregistrationIsReplayed(t *testing.T) {
	w := newWorld(t)
	w.apply(Unregister(Key("c", "x", "A"), 0))
	if w.apply(ReplayJournal([]JournalEntry{journaled(t, RegisterBroker(reg("x", 0, "A")), w.index)})); w.members("x") != "0=A" {
		t.Error("the broker is not listed")
	}
}

func TestUnregistrationsAreBounded(t *testing.T) {
	w := newWorld(t)
	for i := range maxUnregistrations + 1 {
		w.apply(Unregister(fmt.Sprint(i), 0))
	}
	if s := w.state(); len(s.unregistrations) != maxUnregistrations || s.NeedsUnregistration("1", w.millis) {
		t.Errorf("%d unregistrations are remembered", len(s.unregistrations))
	}
	w.millis += stoppingMillis
	if w.apply(Unregister("later", 0)); len(w.state().unregistrations) != 1 {
		t.Errorf("%d unregistrations are remembered after their time", len(w.state().unregistrations))
	}
}

// A peer can decide on a drop just before a second source of the group's topics registers.
func TestDropHasNoEffectWithMasterAndCandidate(t *testing.T) {
	for reason, ids := range map[DropReason][2]int64{ActingMasterLacks: {-1, 0}, MasterLacks: {0, -1}} {
		fromLevel11(t, func(w *world) bool {
			first := reg("a", ids[0], "A", acting(ActingTrue), topics("t2", "t3"))
			w.set("deleteTopicWithBrokerRegistration", "true")
			w.register(first)
			w.register(reg("a", ids[1], "B", acting(ActingTrue), topics("t1", "t2", "t3")))
			drop := TopicDrop{Key: Key("c", "a", "A"), Version: first.DataVersion, Topics: []string{"t1"}, Reason: reason}
			w.apply(DropTopics(drop))
			return w.state().Topic("t1") != nil
		})
	}
}
