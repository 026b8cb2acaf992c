package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

// withT1 returns a master's registration in which t1 has some queues and a type.
func withT1(broker string, counter int64, queues int32, kind protocol.MessageType) *Registration {
	r := reg(broker, 0, broker+":1", cluster("c"+broker), version(0, 1, counter))
	r.Topics[0].ReadQueueNums, r.Topics[0].WriteQueueNums = queues, queues
	r.Topics[0].Traits = protocol.TopicTraits{Type: kind, Order: protocol.Unordered}
	return r
}

func (w *world) dropT1(broker string) {
	r := reg(broker, 0, broker+":1", cluster("c"+broker), version(0, 1, 9), topics("t2", "t3"))
	w.register(r)
	w.apply(DropTopics(TopicDrop{Key: Key(r.Cluster, broker, r.Addr), Version: r.DataVersion, Topics: []string{"t1"}}))
}

// deletedT1 describes the record of t1 after a restart.
func (w *world) deletedT1() string {
	before := w.snapshot()
	must(0, w.f.RestoreSnapshot(bytes.NewReader(before)))
	if !bytes.Equal(before, w.snapshot()) {
		w.t.Error("a restart has changed the snapshot")
	}
	t := w.state().DeletedTopic("t1")
	if t == nil {
		return ""
	}
	var parts []string
	for _, q := range t.Queues {
		parts = append(parts, fmt.Sprintf("%s:%d/%d/%s", q.Broker, q.Settings.Read, q.Settings.Perm, q.Traits.Type))
	}
	return strings.TrimSpace(strings.Join(parts, " ") + " " + t.OrderConf)
}

func TestDeletedTopicsAreRemembered(t *testing.T) {
	const both = "a:8/6/FIFO b:8/6/FIFO a:8;b:8"
	remove := func(w *world) { w.apply(DeleteTopic("t1", "")) }
	autoCreate := func(w *world, broker string) { w.register(withT1(broker, 2, 4, protocol.TypeNormal)) }
	for name, tc := range map[string]struct {
		steps func(w *world)
		want  string
	}{
		"at every peer, and then in KV": {func(w *world) {
			remove(w)
			w.apply(DeleteKV(OrderNamespace, "t1"))
			remove(w)
		}, both},
		"in one cluster after the other": {func(w *world) {
			w.apply(DeleteTopic("t1", "ca"))
			w.apply(DeleteKV(OrderNamespace, "t1"))
			w.apply(DeleteTopic("t1", "cb"))
		}, both},
		"in another cluster long before": {func(w *world) {
			w.apply(DeleteTopic("t1", "ca"))
			w.millis += sameDeletionMillis + 1
			w.apply(DeleteTopic("t1", "cb"))
		}, "b:8/6/FIFO a:8;b:8"},
		"after a wipe":                  {func(w *world) { w.apply(WipeWrite("a")); remove(w) }, both},
		"while its brokers are stopped": {func(w *world) { w.removeAll(); remove(w) }, both},
		"after a master has dropped it": {func(w *world) { w.dropT1("a"); remove(w) }, both},
		"after it was left to a slave": {func(w *world) {
			w.register(reg("a", 1, "a:2", cluster("ca")))
			w.dropT1("a")
			remove(w)
		}, both},
		"by registrations": {func(w *world) {
			w.set("deleteTopicWithBrokerRegistration", "true")
			w.dropT1("a")
			w.dropT1("b")
		}, both},
		"after a producer was faster": {func(w *world) { autoCreate(w, "a"); autoCreate(w, "b"); remove(w) }, both},
		"and its auto-created copies": {func(w *world) {
			remove(w)
			w.millis += 2 * sameDeletionMillis
			autoCreate(w, "a")
			autoCreate(w, "other")
			remove(w)
		}, both},
		"long after it has shrunk": {func(w *world) {
			autoCreate(w, "a")
			w.millis += sameDeletionMillis + 1
			remove(w)
		}, "a:4/6/NORMAL b:8/6/FIFO a:8;b:8"},
		"and its successor": {func(w *world) {
			remove(w)
			w.apply(DeleteKV(OrderNamespace, "t1"))
			w.register(withT1("a", 2, 8, protocol.TypeDelay))
			remove(w)
		}, "a:8/6/DELAY"},
		"before a restore": {func(w *world) {
			remove(w)
			w.apply(must(NewRestore(w.state())).Proposal(""))
		}, both},
	} {
		t.Run(name, func(t *testing.T) {
			fromLevel11(t, func(w *world) bool {
				w.register(withT1("a", 1, 8, protocol.TypeFIFO))
				w.register(withT1("b", 1, 8, protocol.TypeFIFO))
				w.apply(PutKV(OrderNamespace, "t1", "a:8;b:8"))
				tc.steps(w)
				got := w.deletedT1()
				if w.level == Level && got != tc.want {
					t.Errorf("remembers %q, want %q", got, tc.want)
				}
				return w.state().deleted.byName.Len() > 0
			})
		})
	}
}

func TestShrinkingOrLosingATopicIsNoDeletion(t *testing.T) {
	w := newWorld(t)
	w.register(withT1("a", 1, 8, protocol.TypeNormal))
	w.register(withT1("a", 2, 4, protocol.TypeNormal))
	if w.dropT1("a"); w.deletedT1() != "" || len(slices.Collect(w.state().DeletedTopics())) > 0 {
		t.Errorf("remembers %q", w.deletedT1())
	}
}

func TestDeletedTopicsAreBounded(t *testing.T) {
	for _, tc := range []struct{ count, confBytes int }{{maxDeletedTopics + 1, 0}, {20, maxDeletedTopicBytes / 2}} {
		d, conf := newDeletedTopics(), strings.Repeat("x", tc.confBytes)
		for i := range tc.count {
			d = d.with([]*DeletedTopic{{Name: fmt.Sprint(tc.count - i), index: uint64(i), OrderConf: conf}})
		}
		d = d.with([]*DeletedTopic{{Name: "huge", index: 1 << 20, OrderConf: strings.Repeat("x", maxDeletedTopicBytes)}})
		for name, want := range map[string]bool{fmt.Sprint(tc.count): false, "1": true, "huge": false} {
			if _, got := d.byName.Get(name); got != want {
				t.Errorf("%+v: remembers %s: %t", tc, name, got)
			}
		}
		if d.byName.Len() > maxDeletedTopics || d.byName.Bytes() > maxDeletedBytes || d.byAge.Len() != d.byName.Len() {
			t.Errorf("%+v: %d topics in %d bytes", tc, d.byName.Len(), d.byName.Bytes())
		}
	}
}

func TestLaterDeletionUnderTrafficRemembersTheOriginal(t *testing.T) {
	w := newWorld(t)
	w.register(withT1("a", 1, 8, protocol.TypeFIFO))
	w.apply(DeleteTopic("t1", ""))
	w.register(withT1("a", 2, 8, protocol.TypeFIFO))
	w.millis += 2 * copyMillis
	w.register(withT1("a", 3, 4, protocol.TypeNormal))
	if w.apply(DeleteTopic("t1", "")); w.deletedT1() != "a:8/6/FIFO" {
		t.Errorf("the record is %q", w.deletedT1())
	}
}

func TestSuspectedDeletionsDisplaceNoRealOne(t *testing.T) {
	d := newDeletedTopics().with([]*DeletedTopic{{Name: "real"}})
	for i := range maxDeletedTopics / maxOverwritten {
		var batch []*DeletedTopic
		for j := range maxOverwritten {
			batch = append(batch, &DeletedTopic{Name: fmt.Sprint(i, "-", j), index: uint64(i + 1), isSuspected: true})
		}
		d = d.with(batch)
	}
	if _, isKept := d.byName.Get("real"); !isKept || d.byName.Len() != 1+maxSuspected {
		t.Errorf("%d records; the real one is kept: %t", d.byName.Len(), isKept)
	}
}
