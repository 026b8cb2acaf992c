package fsm

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"slices"

	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// newEvents returns the events that the last command has caused, one line each.
func (w *world) newEvents() string {
	var lines []string
	for _, e := range w.state().History().After(w.index - 1) {
		lines = append(lines, fmt.Sprintf("%s | %s | %s", e.Title, e.Detail, e.Why))
	}
	return strings.Join(lines, "\n")
}

func TestEveryChangeIsInTheHistory(t *testing.T) {
	removal := func(addr, why string) func(*world) Proposal {
		return func(w *world) Proposal {
			l := w.state().Registered("c", "x", addr)
			return RemoveBrokers([]Removal{{Key: Key("c", "x", addr), LogIndex: l.LogIndex, Why: why}})
		}
	}
	just := func(command Proposal) func(*world) Proposal { return func(*world) Proposal { return command } }
	queues := func(r *Registration) { r.Topics[0].ReadQueueNums, r.Topics[0].WriteQueueNums = 16, 16 }
	w := newWorld(t)
	for _, step := range []struct {
		command func(*world) Proposal
		want    string
	}{
		{just(Init(nil, nil, "", nil)), "the cluster was formed |  | first start"},
		{just(RegisterBroker(reg("x", 0, "A"))), "x registered its master A | 2 topics | the broker registered"},
		{just(RegisterBroker(reg("x", 0, "A"))), ""},
		{just(RegisterBroker(reg("x", 1, "B"))), "x registered its slave 1 B |  | the broker registered"},
		{just(RegisterBroker(reg("x", 0, "A", version(0, 1, 2), queues))), "t1 changed on x | 8 queues → 16 queues | the broker registered a new topic table"},
		{just(WipeWrite("x")), "2 topics changed on x | permission 6 (read and write) → 4 (read only) | a program removed the write permission of the broker"},
		{just(WipeWrite("x")), ""},
		{just(AddWrite("x")), "2 topics changed on x | permission 4 (read only) → 6 (read and write) | a program gave the broker its write permission back"},
		{just(DeleteTopic("t1", "")), "t1 was deleted | it was on x | a program deleted the topic"},
		{just(DeleteTopic("t1", "")), ""},
		{just(RegisterTopic("t3", []protocol.QueueData{{BrokerName: "x", Read: 1, Write: 1, Perm: 6}})), "the queues of t3 were set | it is on x | a program registered the topic"},
		{just(PutKV("n", "k", "secret")), "KV key k was set in n | none → 6 bytes (SHA-256 2bb80d537b1d) | a program wrote to KV"},
		{just(PutKV(DrainNamespace, "x", "")), "x was drained | producers avoid it | a program drained the broker"},
		{just(DeleteKV(DrainNamespace, "x")), "x was undrained | former permissions apply | a program ended the drain"},
		{just(DeleteKV("n", "k")), "KV key k was deleted in n | 6 bytes (SHA-256 2bb80d537b1d) → none | a program wrote to KV"},
		{just(ChangeSettings(map[string]string{"enableTopicList": "false"})), "enableTopicList was set to false | true → false | a program changed the setting"},
		{just(RecordMemberChange("n4", "joined the cluster")), "n4 joined the cluster |  | an operator changed the members"},
		{removal("A", "last connection closed"), "x lost its master A | 2 topics without a master there | last connection closed"},
		{removal("B", "unregistered"), "x lost its slave 1 B | 2 topics no longer there | unregistered"},
		{just(RegisterBroker(reg("x", 0, "A", topics("t3")))), ""},
		{just(RegisterBroker(reg("x", 0, "A", topics("t2", "t4")))), "x registered its master A | 2 topics | the broker registered"},
	} {
		w.apply(step.command(w))
		if got := w.newEvents(); got != step.want {
			t.Errorf("log entry %d:\n%s\nwant:\n%s", w.index, got, step.want)
		}
	}
}

// TestRestoreKeepsTheHistory promises that a backup does not contain the history of changes, and that restoring a
// backup keeps the present history.
func TestRestoreKeepsTheHistory(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))
	backup := must(NewRestore(w.state()))
	w.apply(PutKV("n", "k", "v"))
	w.apply(backup.Proposal(""))
	if got := len(w.state().History().All()); got != 3 {
		t.Errorf("%d events, want one for each of 3 commands", got)
	}
}

func TestHistoryNamesTheClient(t *testing.T) {
	w := newWorld(t)
	want := history.Cause{Client: "10.0.0.7:40112", Host: "10.0.0.7", Program: "JAVA 5.5.0", Peer: "n1"}
	w.apply(PutKV("n", "k", "v").WithCause(want))
	if got := w.state().History().All()[0].Cause; got != want {
		t.Errorf("%+v", got)
	}
	again := New()
	if err := again.RestoreSnapshot(strings.NewReader(string(w.snapshot()))); err != nil {
		t.Fatal(err)
	}
	if got := again.State().History().All()[0].Cause; got != want {
		t.Errorf("after a snapshot: %+v", got)
	}
}

// TestLossCountsForTheHost covers the event about the removal of a broker that two hosts have registered. The event
// must name the host that registered the broker first, also after a restart of the name server.
func TestLossCountsForTheHost(t *testing.T) {
	w := newWorld(t)
	w.apply(RegisterBroker(reg("x", 0, "A")).WithCause(history.Cause{Client: "10.0.0.7:1", Host: "10.0.0.7"}))
	w.apply(RegisterBroker(reg("x", 0, "A", version(0, 1, 2))).WithCause(history.Cause{Client: "10.0.0.8:1", Host: "10.0.0.8"}))
	if err := w.f.RestoreSnapshot(bytes.NewReader(w.snapshot())); err != nil {
		t.Fatal(err)
	}
	w.apply(RemoveBrokers([]Removal{{Key: Key("c", "x", "A"), LogIndex: w.state().Registered("c", "x", "A").LogIndex}}))
	events := w.state().History().All()
	if got, want := events[len(events)-1].Cause, (history.Cause{Host: "10.0.0.7"}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

// TestNamesAreNoSentences promises that a name in the title of an event cannot be mistaken for a part of the title.
func TestNamesAreNoSentences(t *testing.T) {
	for name, want := range map[string]string{
		"broker-a": "broker-a", "": `""`, `all is well" and`: `"all is well' and"`,
	} {
		if got := short(name); got != want {
			t.Errorf("%q appears as %s, want %s", name, got, want)
		}
	}
}

// TestDied promises that a broker group counts as dead when all its brokers have died. It no longer counts as dead when
// one of them registers again, or when an administrator tells the name server to forget the group. A group whose
// brokers were shut down normally never counts as dead.
func TestDied(t *testing.T) {
	w := newWorld(t)
	check := func(when string, want ...string) {
		t.Helper()
		var got []string
		for _, e := range w.state().Died() {
			got = append(got, e.Broker)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: dead brokers %v, want %v", when, got, want)
		}
	}
	queried := history.Cause{Host: "10.0.0.7", Peer: "n1"}
	register := func(broker string, id int64, addr string) *Registration {
		r := reg(broker, id, addr)
		w.apply(RegisterBroker(r).WithCause(queried))
		return r
	}
	removal := func(r *Registration) Proposal {
		key := Key(r.Cluster, r.Broker, r.Addr)
		return RemoveBrokers([]Removal{{Key: key, LogIndex: w.state().RegisteredByKey(key).LogIndex, Why: "last connection closed"}})
	}
	master, slave, other := register("x", 0, "A"), register("x", 1, "B"), register("y", 0, "C")
	w.apply(removal(master))
	check("a slave is left")
	w.apply(removal(slave))
	check("master and slave have died", "x")
	w.apply(removal(other).WithCause(queried))
	check("another broker was stopped", "x")
	w.apply(ForgetLost("y").WithCause(queried))
	register("x", 0, "A")
	check("the broker is back")
	w.apply(removal(master))
	check("it has died again", "x")
	w.apply(ForgetLost("x").WithCause(queried))
	check("it was forgotten")
}

// TestEventsNameUserTopicsFirst covers a broker with more retry and dead-letter topics than an event stores. The events
// of older commands must stay as they were.
func TestEventsNameUserTopicsFirst(t *testing.T) {
	names := []string{"BenchmarkTest", "c", "payments", "x", "zebras"}
	for i := range 1000 {
		names = append(names, fmt.Sprintf("%%DLQ%%%04d", i), fmt.Sprintf("%%RETRY%%%04d", i))
	}
	for level, want := range map[uint32][]string{2: {"%DLQ%0000", "%DLQ%0001", "%DLQ%0002"}, 3: {"payments", "zebras", "%DLQ%0000"}} {
		w := newWorld(t)
		check := func(command Proposal) *history.Event {
			t.Helper()
			w.apply(atVersion(command, level))
			if err := w.f.RestoreSnapshot(bytes.NewReader(w.snapshot())); err != nil {
				t.Fatal(err)
			}
			e := w.state().History().After(w.index - 1)[0]
			if got, more := e.FirstTopics(3); !slices.Equal(got, want) || more != len(names)-3 || len(e.Topics) != history.MaxNames {
				t.Errorf("level %d, %s: %v and %d more, %d stored", level, e.Title, got, more, len(e.Topics))
			}
			if at := slices.IndexFunc(names, func(name string) bool { return !e.Changes(name) }); at >= 0 {
				t.Errorf("level %d, %s: not found by %s", level, e.Title, names[at])
			}
			if got := e.Changes("unknown"); got != (level < 3) {
				t.Errorf("level %d, %s: found by an unknown topic: %t", level, e.Title, got)
			}
			return e
		}
		check(RegisterBroker(reg("x", 0, "A", topics(names...))))
		check(PutKV(DrainNamespace, "x", ""))
		check(WipeWrite("x"))
		differently := func(r *Registration) { r.Topics[0].ReadQueueNums = 1 }
		if e := check(RegisterBroker(reg("x", 0, "A", topics(names...), version(0, 1, 2), perms(2), differently))); !strings.HasPrefix(e.Detail, want[0]+": permission") {
			t.Errorf("level %d: %s", level, e.Detail)
		}
		check(RemoveBrokers([]Removal{{Key: Key("c", "x", "A"), LogIndex: w.state().Registered("c", "x", "A").LogIndex}}))
	}
}
