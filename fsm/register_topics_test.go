package fsm

import (
	"fmt"
	"hash/maphash"
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

func TestRegisterDataVersion(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))

	r := w.register(reg("x", 0, "A", topics("t1", "t2", "t3")))
	if w.perm("t3", "x") != 6 || !r.Changed {
		t.Errorf("equal version did not add a missing topic: %+v", r)
	}
	w.register(reg("x", 0, "A", perms(4), version(0, 0, 9)))
	if w.perm("t1", "x") != 4 || w.perm("t3", "x") != 6 {
		t.Errorf("other version: perms %d and %d", w.perm("t1", "x"), w.perm("t3", "x"))
	}
}

func TestRegisterTopicNamedTwice(t *testing.T) {
	twice := func(r *Registration) {
		r.Topics = append(configs("t1", "t2"), protocol.TopicConfig{Name: "t1", Perm: 4})
	}
	w := newWorld(t)
	w.register(reg("x", 0, "A", twice))
	if got := w.perm("t1", "x"); got != 4 {
		t.Errorf("perm %d, the later one counts", got)
	}
	w.apply(DeleteTopic("t1", ""))
	w.register(reg("x", 0, "A", twice))
	if got := w.perm("t1", "x"); got != 4 {
		t.Errorf("perm %d after an equal version, the later one counts", got)
	}
}

// TestSplitTableTakesEffect checks that all topics of a broker are stored if the broker sends its topic table in
// several registrations with the same data version (apache/rocketmq#7326).
func TestSplitTableTakesEffect(t *testing.T) {
	w := newWorld(t)
	for v, perm := range []int32{6, 4, 6} {
		for _, part := range []func(*Registration){topics("a1", "a2"), topics("b1", "b2"), topics("c1")} {
			r := reg("x", 0, "A", part, perms(perm), version(0, 1, int64(v)))
			w.register(r)
			for _, c := range r.Topics {
				if got := w.perm(c.Name, "x"); got != perm {
					t.Errorf("version %d: permission %d of %s, want %d", v, got, c.Name, perm)
				}
			}
		}
	}
}

// TestNewTopicLeavesOthersReadOnly checks that the old topics of a read-only broker stay read-only when it creates a
// new topic. The broker first registers only the new topic, and later all its topics with the same data version.
func TestNewTopicLeavesOthersReadOnly(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))
	w.apply(WipeWrite("x"))
	w.register(reg("x", 0, "A", topics("new"), version(0, 2, 2)))
	w.register(reg("x", 0, "A", topics("new", "t1", "t2"), version(0, 2, 2)))
	if w.perm("new", "x") != 6 || w.perm("t1", "x") != 4 || w.perm("t2", "x") != 4 {
		t.Errorf("permissions %d, %d and %d", w.perm("new", "x"), w.perm("t1", "x"), w.perm("t2", "x"))
	}
	w.register(reg("x", 0, "A", topics("t1"), version(0, 3, 3)))
	if w.perm("t1", "x") != 6 || w.perm("t2", "x") != 4 {
		t.Errorf("permissions %d and %d after a change of t1", w.perm("t1", "x"), w.perm("t2", "x"))
	}
}

// TestTopicsDeletedWithRegistration checks which topics the option deleteTopicWithBrokerRegistration deletes. In each
// step, the broker sends the same registration to three peers, and each of them proposes it.
func TestTopicsDeletedWithRegistration(t *testing.T) {
	type step struct {
		version int64
		topics  string // topics in the registration, one letter for each
	}
	for _, tc := range []struct {
		name  string
		off   bool
		steps []step
		want  string // the broker's topics after all steps
	}{
		{"off", true, []step{{1, "abc"}, {2, "ab"}, {2, "ab"}}, "abc"},
		{"new version", false, []step{{1, "abc"}, {2, "ab"}}, "abc"},
		{"repeated table", false, []step{{1, "abc"}, {2, "ab"}, {2, "ab"}}, "ab"},
		{"changed topics alone", false, []step{{1, "abcd"}, {2, "ab"}}, "abcd"},
		{"changed topics, then the table", false, []step{{1, "abcd"}, {2, "ab"}, {2, "abc"}}, "abcd"},
		{"changed topics, then the table twice", false, []step{{1, "abcd"}, {2, "ab"}, {2, "abc"}, {2, "abc"}}, "abc"},
		{"a single topic twice", false, []step{{1, "abc"}, {2, "a"}, {2, "a"}}, "abc"},
		{"an empty table twice", false, []step{{1, "abc"}, {2, ""}, {2, ""}}, "abc"},
		{"parts", false, []step{{1, "ab"}, {1, "cd"}, {1, "ef"}, {1, "ab"}, {1, "cd"}, {1, "ef"}}, "abcdef"},
		{"parts with fewer topics", false, []step{{1, "ab"}, {1, "cde"}, {2, "ab"}, {2, "cd"}, {2, "ab"}}, "abcde"},
		{"parts with fewer topics, repeated", false, []step{{1, "ab"}, {1, "cde"}, {2, "ab"}, {2, "cd"}, {2, "ab"}, {2, "cd"}}, "abcd"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorldAt(t, 6)
			w.set("deleteTopicWithBrokerRegistration", fmt.Sprint(!tc.off))
			w.register(reg("y", 0, "B", topics(strings.Split("abcdef", "")...)))
			for _, s := range tc.steps {
				r := reg("x", 0, "A", topics(strings.Split(s.topics, "")...), version(0, 0, s.version))
				for peer := range 3 {
					r.Request = maphash.String(peerSeeds[peer], fmt.Sprint(s))
					w.register(r)
				}
			}
			if got := strings.Join(w.state().TopicsOf([]string{"x"}), ""); got != tc.want {
				t.Errorf("topics %q, want %q", got, tc.want)
			}
			if got := len(w.state().TopicsOf([]string{"y"})); got != 6 {
				t.Errorf("another broker has %d topics", got)
			}
		})
	}
}

var peerSeeds = []maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed(), maphash.MakeSeed()}

func TestOldMappingDoesNotReplaceNewerOne(t *testing.T) {
	w := newWorld(t)
	for _, step := range []struct {
		name        string
		epoch, want int64
		version     int64
	}{
		{"first", 7, 7, 1},
		{"newer, equal data version", 8, 8, 1},
		{"older, equal data version", 7, 8, 1},
		{"older, new data version", 3, 8, 2},
		{"newer, new data version", 9, 9, 3},
	} {
		w.register(reg("x", 0, "A", mappings(mapping("t1", "x", step.epoch)), version(0, 1, step.version)))
		if got := w.epochs("t1"); len(got) != 1 || got[0] != step.want {
			t.Errorf("%s: epochs %v, want %d", step.name, got, step.want)
		}
	}
}

// After a DLedger group restarts, a candidate registers first. Its static topics must not be routed as normal ones.
func TestCandidateRegistersStaticMappings(t *testing.T) {
	for level, want := range map[int]int{9: 0, 10: 1} {
		w := newWorld(t)
		w.register(reg("x", -1, "A", acting(ActingFalse), mappings(mapping("t1", "x", 7)), atLevel(level)))
		if perm, got := w.perm("t1", "x"), len(w.epochs("t1")); perm != 6 || got != want {
			t.Errorf("level %d: permission %d and %d mappings, want 6 and %d", level, perm, got, want)
		}
	}
}

func TestRecreatedTopicIsNotStatic(t *testing.T) {
	static := reg("x", 0, "A", mappings(mapping("t1", "x", 7)))
	for name, remove := range map[string]func(w *world){
		"topic deleted":            func(w *world) { w.apply(DeleteTopic("t1", "")) },
		"topic deleted in cluster": func(w *world) { w.apply(DeleteTopic("t1", "c")) },
		"broker removed":           func(w *world) { w.remove(static) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.register(static)
			w.register(reg("y", 0, "B", cluster("d"), mappings(mapping("t1", "y", 1))))
			remove(w)
			w.register(reg("x", 0, "A", version(0, 2, 2)))
			if got := w.epochs("t1"); w.perm("t1", "x") != 6 || len(got) > 1 || len(got) == 1 && got[0] != 1 {
				t.Errorf("epochs %v", got)
			}
		})
	}
}

// TestNewTopicEndsItsOldMapping covers a static mapping of a topic without queues. It must disappear when the broker
// creates a normal topic with this name.
func TestNewTopicEndsItsOldMapping(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A", mappings(mapping("t3", "x", 7), mapping("t4", "y", 7))))
	if len(w.epochs("t3")) != 1 || w.state().Counts().Topics != 2 {
		t.Error("the topic has no mapping, or a route because of it")
	}
	if w.state().Topic("t4") != nil {
		t.Error("a mapping of another broker was stored")
	}
	w.register(reg("x", 0, "A", topics("t1", "t2", "t3"), version(0, 2, 2)))
	if got := w.epochs("t3"); len(got) != 0 {
		t.Errorf("epochs %v", got)
	}
}

func TestRegisterKeepsUntouchedTopics(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A", topics("t1", "t2", "t3")))
	before := w.state()
	changed := reg("x", 0, "A", topics("t1", "t2", "t3"), version(0, 2, 2))
	changed.Topics[1].Perm = 4
	w.register(changed)
	after := w.state()
	for name, same := range map[string]bool{"t1": true, "t2": false, "t3": true} {
		if got := before.Topic(name) == after.Topic(name); got != same {
			t.Errorf("%s: same pointer %v", name, got)
		}
	}
	if before.GroupsRevision() != after.GroupsRevision() || before.BrokerGroup("x") != after.BrokerGroup("x") {
		t.Error("the group was replaced by an equal one")
	}
	if before.TopicsRevision() == after.TopicsRevision() {
		t.Error("the topic table has its old version")
	}
}

// The effect must not depend on whether the index can hold all the different queue entries of the broker.
func TestLaterPartUndoesRequest217(t *testing.T) {
	for _, count := range []int{2, 2 * maxShared} {
		w, first := newWorld(t), reg("x", 0, "A", topics(manyNames(count)...))
		for i := range first.Topics {
			first.Topics[i].SysFlag = int32(i)
		}
		w.register(first)
		w.register(reg("x", 0, "A"))
		w.apply(RegisterTopic("t1", []protocol.QueueData{{BrokerName: "x", Read: 16, Write: 16, Perm: 6}}))
		first.DataVersion.Counter = 5
		w.register(first)
		w.register(reg("x", 0, "A", version(0, 1, 5)))
		if got := w.state().Topic("t1").Queue("x").Read; got != 8 {
			t.Errorf("with %d other topics, t1 has %d queues, want 8", count, got)
		}
	}
}
