package fsm

import (
	"fmt"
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
		w := newWorld(t)
		w.register(reg("retired", 0, "A"))
		w.removeAll()
		w.register(reg("x", 0, "B"))
		w.register(reg("y", 0, "C", cluster("d"), topics("t2", "t3")))
		w.apply(AtLevel(EncodeDeleteLostTopic(tt.topic, tt.cluster), tt.level))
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
	if n := churn("new", newest); n != minStoppedKept+2 || len(w.lost("new42")) != 2 {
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
		w.register(reg(fmt.Sprint("x", i), 0, "A", newest))
	}
	w.removeAll()
	w.register(reg("newcomer", 0, "B", newest))
	for i := range fleet {
		name := fmt.Sprint("x", i)
		if w.register(reg(name, 0, "A", newest, topics("TBW102", name))); len(w.lost(name)) != 2 {
			t.Errorf("%s can restore %v", name, w.lost(name))
		}
	}
}
