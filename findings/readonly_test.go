package findings

import (
	"slices"
	"testing"
)

func TestReadOnlyBrokers(t *testing.T) {
	readOnly := func(name string, others ...Queue) Topic {
		return Topic{Name: name, Queues: append([]Queue{{Group: "a", Stopped: true}}, others...)}
	}
	with := func(topics ...Topic) Snapshot {
		headless := Group{Name: "headless", Brokers: []Broker{{ID: 1}}}
		return Snapshot{Groups: []Group{group("a", "h:1"), group("b", "h:2"), headless}, Topics: slices.Values(topics)}
	}
	drained := with(readOnly("t"))
	drained.Groups[0].Drained = true
	testRule(t, readOnlyBrokers, []ruleTest{
		{"another broker accepts messages", with(readOnly("t", Queue{Group: "b", Writable: true})), nil},
		{"the broker itself forbids messages", with(Topic{Name: "t", Queues: []Queue{{Group: "a"}}}), nil},
		{"no other broker", with(readOnly("t"), readOnly("u")), []string{"Broker a is read only: producers cannot send to t and u"}},
		{"the other broker has no master", with(readOnly("t", Queue{Group: "headless", Writable: true})),
			[]string{"Broker a is read only: producers cannot send to t"}},
		{"both are read only", with(readOnly("t", Queue{Group: "b", Stopped: true})),
			[]string{"Broker a is read only: producers cannot send to t", "Broker b is read only: producers cannot send to t"}},
		{"drained", drained, []string{"Broker a is drained: producers cannot send to t"}},
	})
	s := with(readOnly("t"))
	s.Groups[0].Stop = Change{Time: now, Why: "a program (from h:9)"}
	f := readOnlyBrokers(&s)[0]
	if want := "Producers get errors: no other broker accepts messages for 1 topic. Cause: a program (from h:9)."; f.Affects != want || !f.Since.Equal(now) {
		t.Errorf("affects %q since %s, want %q since %s", f.Affects, f.Since, want, now)
	}
	if want := "# unless a is read-only on purpose, make it writable: namesrv broker add-write a"; f.Fix != want {
		t.Errorf("fix %q, want %q", f.Fix, want)
	}
}
