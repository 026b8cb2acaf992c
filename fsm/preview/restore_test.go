package preview

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/fsm"
	"namesrv/fsm/views"
	"namesrv/remoting/protocol"
)

func tablesAfter(t *testing.T, commands ...fsm.Proposal) *fsm.State {
	t.Helper()
	m := fsm.New()
	for i, encoded := range commands {
		c, err := fsm.Decode(encoded.Encode(fsm.Level))
		if err != nil {
			t.Fatal(err)
		}
		m.Apply(uint64(i+1), 0, c)
	}
	return m.State()
}

func register(broker, addr string, topics ...string) fsm.Proposal {
	r := &fsm.Registration{Broker: broker, Addr: addr, Cluster: "C", HasTable: true}
	for _, name := range append(topics, "C", "TBW102") {
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: name, ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6})
	}
	return fsm.RegisterBroker(r)
}

func view(name, addr string) fsm.Proposal {
	return fsm.ChangeViews([]views.Entry{{View: name, Key: "a:1", Value: addr}}, false)
}

func TestRestore(t *testing.T) {
	now := tablesAfter(t, register("a", "a:1", "payments"), register("b", "b:1", "orders"), register("new", "n:1", "fresh"), fsm.WipeWrite("b"),
		fsm.PutKV(fsm.DrainNamespace, "a", ""), fsm.PutKV("NS", "k", "1"), fsm.PutKV("NEW", "k", "1"),
		view("kept", "x:1"), view("moved", "x:1"), view("new", "x:1"))
	saved := tablesAfter(t, register("a", "a:2", "payments"), register("b", "b:1", "orders"), register("old", "o:1", "stale"), fsm.WipeWrite("a"),
		fsm.PutKV(fsm.DrainNamespace, "b", ""), fsm.PutKV("NS", "k", "2"), fsm.PutKV("OLD", "k", "1"),
		view("kept", "x:1"), view("moved", "x:2"), view("old", "x:1"), fsm.ChangeSettings(map[string]string{"enableTopicList": "false"}))
	want := []string{
		"ended 1 drain: a",
		"dropped 1 KV namespace: NEW",
		"lost 1 KV key: NEW/k",
		"lost 1 view: new",
		"lost 3 write permissions: payments on a, C on a, TBW102 on a",
		"lost 1 broker: new",
		"lost 1 topic: fresh",
		"changed 1 KV key: NS/k",
		"changed 1 setting: enableTopicList (true → false)",
		"changed 1 view: moved",
		"changed 1 broker: a",
		"changed 2 topics: C, TBW102",
		"added 1 drain: b",
		"added 1 KV namespace: OLD",
		"added 1 KV key: OLD/k",
		"added 1 view: old",
		"added 3 write permissions: orders on b, C on b, TBW102 on b",
		"added 1 broker: old",
		"added 1 topic: stale",
	}
	if diff := cmp.Diff(want, strings.Split(Summary(Restore(now, saved), false), "; ")); diff != "" {
		t.Error(diff)
	}
	if got := Restore(now, now); len(got) > 0 {
		t.Errorf("equal tables: %v", got)
	}
	if got := Restore(tablesAfter(t, view("kept", "x:1")), tablesAfter(t)); len(got) > 0 {
		t.Errorf("a backup without views: %v", got)
	}
}

func TestLargeTablesAreDescribedBriefly(t *testing.T) {
	topics := []string{"payments"}
	for i := range 1000 {
		topics = append(topics, fmt.Sprintf("%%RETRY%%%03d", i))
	}
	changes := Restore(tablesAfter(t, register("a", "a:1", topics...)), tablesAfter(t))
	want := "the topics were too large to restore; lost 1 broker: a; lost 1003 topics: payments, %RETRY%000, %RETRY%001 and 1000 more"
	if got := Summary(changes, true); got != want || len(changes[1].Names) != MaxNames {
		t.Errorf("%s, with %d names", got, len(changes[1].Names))
	}
}

func TestRestoreForgetsTheTopicsOfADeadBroker(t *testing.T) {
	s := tablesAfter(t, register("a", "a:1", "payments"), fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("C", "a", "a:1"), LogIndex: 1}}))
	if got := Summary(Restore(s, s), false); got != "lost 1 former topic: payments on a" {
		t.Error(got)
	}
}

func TestOldSystemTopicComesLast(t *testing.T) {
	const old = protocol.OldAutoCreateTopic
	now := tablesAfter(t, register("a", "a:1", old, "orders"), register("b", "b:1", old, "orders"),
		fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("C", "b", "b:1"), LogIndex: 2}}))
	got := make(map[string][]string)
	for _, c := range Restore(now, tablesAfter(t)) {
		got[c.Kind] = c.Names
	}
	want := [][]string{{"orders", old, "C", "TBW102"}, {"orders on b"}}
	if diff := cmp.Diff(want, [][]string{got[Topic], got[FormerTopic]}); diff != "" {
		t.Error(diff)
	}
}
