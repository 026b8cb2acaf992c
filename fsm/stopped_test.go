package fsm

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"testing"
)

func TestStoppedGroupForgetsDeletedTopic(t *testing.T) {
	for _, tt := range []struct {
		topic, cluster string
		level          uint32
		want           []string
	}{
		{"t1", "c", 10, []string{"t2"}},
		{"t1", "c", 9, []string{"t1", "t2"}},
		{"t1", "mistyped", 10, []string{"t1", "t2"}},
		{"t2", "c", 10, []string{"t1", "t2"}}, // cluster d still has it
	} {
		w := newWorldAt(t, 9)
		w.register(reg("retired", 0, "A"))
		w.removeAll()
		w.level = tt.level
		w.register(reg("x", 0, "B"))
		w.register(reg("y", 0, "C", cluster("d"), topics("t2", "t3")))
		w.apply(DeleteTopic(tt.topic, tt.cluster))
		if got := w.lost("retired"); !slices.Equal(got, tt.want) {
			t.Errorf("%+v: lost %v", tt, got)
		}
	}
}

func TestStoppedGroupsAreTrimmed(t *testing.T) {
	w := newWorld(t)
	w.register(reg("sole", 0, "A", topics("t1", "only-here")))
	w.removeAll()
	w.register(reg("stays", 0, "A"))
	churn := func(prefix string, level func(*Registration)) int {
		for i := range 50 {
			r := reg(fmt.Sprint(prefix, i), 0, "B", level)
			w.register(r)
			w.remove(r)
		}
		return w.state().lost.Len()
	}
	if n := churn("old", atLevel(8)); n != 51 {
		t.Errorf("old log entries leave %d lists, want all", n)
	}
	w.level = 10
	if n := churn("new", atLevel(10)); n != minStoppedKept+2 || len(w.lost("new42")) != 2 {
		t.Errorf("lists of %v, want the newest", w.state().BrokersWithLost())
	}
	if got := w.lost("sole"); !slices.Equal(got, []string{"only-here"}) {
		t.Errorf("the oldest list is %v, want the topic without a route", got)
	}
}

func TestStoppedFleetCanBeRestored(t *testing.T) {
	const fleet = 50
	w := newWorld(t)
	for i := range fleet {
		w.register(reg(fmt.Sprint("x", i), 0, "A"))
	}
	w.removeAll()
	w.register(reg("newcomer", 0, "B"))
	for i := range fleet {
		name := fmt.Sprint("x", i)
		if w.register(reg(name, 0, "A", topics("TBW102", name))); len(w.lost(name)) != 2 {
			t.Errorf("%s can restore %v", name, w.lost(name))
		}
	}
}

func TestTrimmingDoesNotCascade(t *testing.T) {
	const fleet = 50
	for _, oneByOne := range []bool{false, true} {
		w := newWorldAt(t, 10)
		member := func(i int) *Registration { return reg(fmt.Sprintf("x%02d", i), 0, "A") }
		for i := range fleet {
			w.register(member(i))
		}
		for i := 0; oneByOne && i < fleet; i++ {
			w.remove(member(i))
		}
		w.removeAll()
		w.register(member(0))
		for i := range 5 { // new names come and go
			w.register(member(fleet + i))
			w.remove(member(fleet + i))
		}
		for i := 1; i < fleet; i++ {
			name := member(i).Broker
			if w.register(reg(name, 0, "A", topics("TBW102", name))); len(w.lost(name)) != 2 {
				t.Fatalf("one by one: %v: %s can restore %v", oneByOne, name, w.lost(name))
			}
		}
	}
}

func TestDeletionReachesOnlyItsCluster(t *testing.T) {
	for name, forgotten := range map[string]int{"c": 0, "d": 1, "": 1} {
		w := newWorldAt(t, 10)
		w.register(reg("y", 0, "A"))
		w.removeAll()
		w.register(reg("y", 0, "A", cluster("d"), topics("TBW102", "y"))) // moves with the same list
		w.removeAll()
		w.register(reg("x", 0, "B", topics("t2", "t3")))
		before := len(w.state().History().All())
		w.apply(atVersion(DeleteTopic("t1", name), 10))
		if events := len(w.state().History().All()) - before; len(w.lost("y")) != 2-forgotten || events != forgotten {
			t.Errorf("deletion in %q: lost %v, %d events", name, w.lost("y"), events)
		}
	}
}

func TestStopIsStoredFromLevel10(t *testing.T) {
	for level, want := range map[uint32]lostTopics{9: {}, 10: {cluster: "c", fleet: 1}} {
		w := newWorldAt(t, level)
		w.register(reg("x", 0, "A"))
		w.removeAll()
		saved, _, err := readSnapshot(bytes.NewReader(w.snapshot()), snapshotLimits{record: MaxCommand, tables: math.MaxInt64})
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := saved.lost.Get("x"); got.cluster != want.cluster || got.fleet != want.fleet {
			t.Errorf("level %d stores %+v", level, got)
		}
		restore, err := NewRestore(saved)
		if err != nil || !w.apply(restore.Proposal("")).Changed {
			t.Errorf("a backup of level %d was not restored: %v", level, err)
		}
	}
}
