package fsm

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

func (w *world) lost(broker string) (names []string) {
	for _, t := range w.state().Lost(broker) {
		names = append(names, t.Name)
	}
	return names
}

func (w *world) removeAll() {
	w.t.Helper()
	var list []Removal
	for key, l := range w.state().RegisteredBrokers() {
		list = append(list, Removal{Key: key, LogIndex: l.LogIndex})
	}
	w.apply(RemoveBrokers(list))
}

// TestBrokerReturnsWithoutTopics promises that the tables remember which topics a broker had, until it registers them
// again.
func TestBrokerReturnsWithoutTopics(t *testing.T) {
	full := reg("x", 0, "A", topics("a", "b", "c", "TBW102", "x"), version(0, 1, 50))
	empty := reg("x", 0, "A", topics("c", "TBW102"), version(0, 2, 1))
	for name, stop := range map[string]func(w *world){
		"removed":                        (*world).removeAll,
		"restarted before its removal":   func(*world) {},
		"removed, and its slave is left": func(w *world) { w.register(reg("x", 1, "B")); w.remove(full) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.register(full)
			stop(w)
			w.register(empty)
			if diff := cmp.Diff([]string{"a", "b"}, w.lost("x")); diff != "" {
				t.Errorf("lost (-want +got):\n%s", diff)
			}
			w.removeAll() // a second restart of the broker must not hide the topics that it has lost
			w.register(empty)
			again := *empty
			again.Topics, again.DataVersion.Counter = configs("b"), 2
			if w.apply(RegisterBroker(w.state().Difference(&again, w.index))); !slices.Equal(w.lost("x"), []string{"a"}) {
				t.Errorf("lost after b was created again: %v", w.lost("x"))
			}
			if w.apply(ForgetLost("x")); len(w.lost("x")) > 0 {
				t.Errorf("lost after the command to forget: %v", w.lost("x"))
			}
		})
	}
}

// TestDeletedTopicIsNotLost promises that nobody can restore a lost topic that was deleted on purpose. Commands of earlier
// releases keep their effect.
func TestDeletedTopicIsNotLost(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A", topics("a", "b", "c")))
	w.removeAll()
	w.register(reg("x", 0, "A", topics("c", "TBW102")))
	for _, step := range []struct {
		command Proposal
		want    []string
	}{
		{atVersion(DeleteTopic("a", ""), 3), []string{"a", "b"}},
		{DeleteTopic("a", "another cluster"), []string{"a", "b"}},
		{DeleteTopic("a", ""), []string{"b"}},
		{DeleteTopic("b", w.state().BrokerGroup("x").Cluster), nil},
	} {
		if w.apply(step.command); !slices.Equal(w.lost("x"), step.want) {
			t.Errorf("lost: %v, want %v", w.lost("x"), step.want)
		}
	}
}

// TestUsualRestartLosesNothing promises that no topic counts as lost after a broker has restarted with
// all its topics.
func TestUsualRestartLosesNothing(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))
	w.removeAll()
	w.register(reg("x", 0, "A"))
	if n := w.state().lost.Len(); n > 0 {
		t.Errorf("%d brokers have lost topics", n)
	}
}

// TestLostTopicsAreLimited promises that a client cannot use up the memory with lost topics, by registering and
// unregistering many brokers. When the limit is reached, the oldest lost topics are deleted.
func TestLostTopicsAreLimited(t *testing.T) {
	w := newWorld(t)
	for i := range maxLostGroups + 10 {
		w.register(reg(fmt.Sprintf("x%d", i), 0, "A"))
		w.removeAll()
	}
	if n := w.state().lost.Len(); n > maxLostGroups || n < maxLostGroups/8*7 {
		t.Errorf("the topics of %d brokers are kept, want up to %d", n, maxLostGroups)
	}
	names := make([]string, 60_000)
	for i := range names {
		names[i] = fmt.Sprintf("topic-%d", i)
	}
	for i := range 8 {
		w.register(reg(fmt.Sprintf("large%d", i), 0, "A", topics(names...)))
		w.removeAll()
	}
	if n := w.state().lost.Bytes(); n > maxLostBytes {
		t.Errorf("%d bytes are kept", n)
	}
	if _, kept := w.state().lost.Get("large7"); !kept {
		t.Error("the newest lost topics are gone")
	}
}

// TestOneHostCannotDisplaceLostTopics promises that the lost topics of a broker are remembered, even if another host
// registers many brokers that are then removed.
func TestOneHostCannotDisplaceLostTopics(t *testing.T) {
	w := newWorld(t)
	lose := func(broker, host string) {
		w.apply(RegisterBroker(reg(broker, 0, "A")).WithCause(history.Cause{Host: host}))
		w.removeAll()
	}
	lose("real", "10.0.0.7")
	for i := range maxLostGroups + 10 {
		lose(fmt.Sprint("other", i), "10.0.0.8")
	}
	w.register(reg("real", 0, "A", topics("t1", "t3")))
	if got := w.lost("real"); !slices.Equal(got, []string{"t2"}) {
		t.Errorf("lost topics %v, want t2", got)
	}
}

// TestLaterPartEndsAWipe has a master return with a table in two parts, which have the same data version.
func TestLaterPartEndsAWipe(t *testing.T) {
	for level, want := range map[int]int32{6: protocol.PermRead, 7: protocol.PermReadWrite} {
		w := newWorld(t)
		first := reg("x", 0, "A", topics("t1", "t2"), atLevel(level))
		second := reg("x", 0, "A", topics("t3", "t4"), atLevel(level))
		w.register(first)
		w.register(second)
		w.register(reg("x", 1, "B"))
		w.apply(WipeWrite("x"))
		w.remove(first)
		w.register(first)
		w.register(second)
		if got := w.perm("t3", "x"); got != want {
			t.Errorf("level %d: t3 has permission %d, want %d", level, got, want)
		}
	}
}
