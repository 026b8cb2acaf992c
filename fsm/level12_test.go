package fsm

import (
	"bytes"
	"fmt"
	"testing"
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
