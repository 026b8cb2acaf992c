package findings

import (
	"slices"
	"strings"
	"testing"

	"namesrv/fsm/history"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

func TestReadOnlyBrokers(t *testing.T) {
	readOnly := func(name string, others ...Queue) Topic {
		return Topic{Name: name, Queues: append([]Queue{{Group: "a", ClosedBy: fleet.Wiped}}, others...)}
	}
	with := func(topics ...Topic) Input {
		headless := Group{Name: "headless", State: fleet.Masterless, Brokers: []Broker{{ID: 1}}}
		return judged(Input{Groups: []Group{group("a", "h:1"), group("b", "h:2"), headless}, Topics: slices.Values(topics)})
	}
	drained := with(readOnly("t"))
	drained.Groups[0].Drained = true
	testRule(t, readOnlyBrokers, []ruleTest{
		{"another broker accepts messages", with(readOnly("t", Queue{Group: "b"})), nil},
		{"the broker itself forbids messages", with(Topic{Name: "t", Queues: []Queue{{Group: "a", ClosedBy: fleet.Forbidden}}}), nil},
		{"no other broker", with(readOnly("t"), readOnly("u")), []string{"Broker a is read only: producers cannot send to t and u"}},
		{"the other broker has no master", with(readOnly("t", Queue{Group: "headless"})),
			[]string{"Broker a is read only: producers cannot send to t"}},
		{"both are read only", with(readOnly("t", Queue{Group: "b", ClosedBy: fleet.Wiped})),
			[]string{"Broker a is read only: producers cannot send to t", "Broker b is read only: producers cannot send to t"}},
		{"drained", drained, []string{"Broker a is drained: producers cannot send to t"}},
	})
	s := with(readOnly("t"))
	s.Groups[0].WriteStop = &history.Event{Millis: now.UnixMilli(), Why: "a program (from h:9)"}
	f := readOnlyBrokers(&s)[0]
	if want := "Producers get errors: no other broker accepts messages for 1 topic. Cause: a program (from h:9)."; f.Affects != want || !f.Since.Equal(now) {
		t.Errorf("affects %q since %s, want %q since %s", f.Affects, f.Since, want, now)
	}
	if want := "# unless a is read-only on purpose, make it writable: namesrv broker add-write a"; f.Fix != want {
		t.Errorf("fix %q, want %q", f.Fix, want)
	}
}

// TestAdviceForClosedTopic promises that add-write, which opens all topics of a broker, is advised only after a wipe.
func TestAdviceForClosedTopic(t *testing.T) {
	traits := protocol.TopicTraits{Type: protocol.TypeDelay, Order: protocol.Unordered}
	open := Queue{Group: "a", Read: 4, Write: 4, Perm: 6, Traits: traits}
	stopped, undeclared := open, open
	stopped.ClosedBy = fleet.Wiped
	undeclared.ClosedBy, undeclared.Perm = fleet.Forbidden, 0
	const update, addWrite = "-b h:1 -t t -r 4 -w 4 -a +message.type=DELAY -o false -p 6", "broker add-write a"
	for _, tc := range []struct {
		name            string
		queues          []Queue // of the topics t, u and v
		lost            []string
		doctor, explain string // "" if there is no finding
	}{
		{"one topic is closed", []Queue{stopped, open, open}, nil, update, update},
		{"one of two is closed", []Queue{stopped, open}, nil, update, update},
		{"registered without permissions", []Queue{undeclared, open, open}, nil, "", update},
		{"only the slaves have it", []Queue{undeclared, open, open}, []string{"t"}, "", update},
		{"a wipe", []Queue{stopped, stopped, stopped}, nil, addWrite, ""},
		{"a topic was created after a wipe", []Queue{stopped, stopped, open}, nil, addWrite, ""},
	} {
		var topics []Topic
		for i, q := range tc.queues {
			topics = append(topics, Topic{Name: "tuv"[i : i+1], Queues: []Queue{q}})
		}
		s := Input{Groups: []Group{group("a", "h:1")}, Topics: slices.Values(topics),
			LookUp: func(name string) Topic { return topics[strings.Index("tuv", name)] }}
		s = judged(s)
		s.Groups[0].Lost = tc.lost
		check := func(found []Finding, want string) {
			t.Helper()
			var fix string
			for _, f := range found {
				fix += f.Fix
			}
			if (fix == "") != (want == "") || !strings.HasSuffix(fix, want) || want != addWrite && strings.Contains(fix, addWrite) {
				t.Errorf("%s: fix %q, want %q", tc.name, fix, want)
			}
		}
		check(readOnlyBrokers(&s), tc.doctor)
		check(s.unwritableQueues(topics[0]), tc.explain)
	}
}

// A DLedger member without a role has the ID -1, and is listed before the master.
func TestAdviceIsForTheMasterBesideACandidate(t *testing.T) {
	closed := topic("t", "a")
	closed.Queues[0].Perm, closed.Queues[0].ClosedBy = 4, fleet.Forbidden
	s := snapshotOf(closed)
	s.Groups[0].Brokers = []Broker{{ID: -1, Address: "h:2"}, {Address: "h:1"}}
	checkFix(t, s.OfTopic(nil, "t", nil), "-b h:1 -t t", 1)
}

func TestAdviceIsForTheExplainedTopic(t *testing.T) {
	var topics []Topic
	for i, name := range strings.Split("tuvwx", "") {
		q := Queue{Group: "a", Read: 4, Write: 4, Perm: 6}
		if i < 2 {
			q.ClosedBy = fleet.Wiped
		}
		topics = append(topics, Topic{Name: name, Queues: []Queue{q}})
	}
	s := Input{Groups: []Group{group("a", "h:1")}, Topics: slices.Values(topics),
		LookUp: func(name string) Topic { return topics[strings.Index("tuvwx", name)] }}
	s = judged(s)
	found := readOnlyBrokers(&s)
	found[0].Rule = BrokerReadOnly
	if fix := s.OfTopic(found, "u", nil)[0].Fix; !strings.Contains(fix, "-t u ") || strings.Contains(fix, "-t t ") {
		t.Errorf("the fix for u: %s", fix)
	}
}
