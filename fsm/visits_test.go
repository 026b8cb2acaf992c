package fsm

import (
	"fmt"
	"strings"
	"testing"

	"namesrv/fsm/table"
)

// hideOthers sets the value of each key that contains "other" to nil. A command that reads one of these values then
// panics.
func hideOthers[T any](t *table.Table[*T]) {
	empty := table.New(func(string, *T) int { return 0 })
	hidden := empty.Edit()
	for key, v := range t.Pairs() {
		if strings.Contains(key, "other") {
			v = nil
		}
		hidden.Put(key, v)
	}
	*t = hidden.Commit()
}

// TestCommandsIgnoreOtherBrokers promises that a command about one broker does not read the topics and registrations of
// other brokers. Otherwise, the time of the command would depend on the size of the tables. Every peer applies all
// commands one after another, so a few hundred slow commands would block all changes for minutes.
func TestCommandsIgnoreOtherBrokers(t *testing.T) {
	w := newWorld(t)
	w.set("deleteTopicWithBrokerRegistration", "true")
	for i := range 100 {
		name := fmt.Sprint("other", i)
		w.register(reg(name, 0, name, topics(name+"a", name+"b")))
	}
	small := reg("small", 0, "A")
	w.register(small)
	w.register(reg("slave", 0, "B", acting(ActingTrue)))
	w.register(reg("slave", 1, "C", acting(ActingTrue)))
	w.register(reg("moving", 0, "D", cluster("old")))
	w.register(reg("moving", 1, "E", cluster("new")))
	s := *w.state()
	hideOthers(&s.topics)
	hideOthers(&s.groups)
	hideOthers(&s.registered)
	for name, command := range map[string]Proposal{
		"remove a broker":                     RemoveBrokers([]Removal{w.removal(small)}),
		"remove the master":                   RemoveBrokers([]Removal{w.removal(reg("slave", 0, "B"))}),
		"remove the write permission":         WipeWrite("small"),
		"register other topics":               RegisterBroker(reg("small", 0, "A", topics("t2", "t3"), version(0, 2, 2))),
		"replace a broker of another cluster": RegisterBroker(reg("moving", 0, "F", cluster("new"))),
		"delete a topic":                      DeleteTopic("t1", ""),
	} {
		t.Run(name, func(t *testing.T) {
			if _, r := mustDecode(command).apply(&s, 1_000_000); !r.Changed {
				t.Errorf("changed nothing: %+v", r)
			}
		})
	}
}

// TestSharedTopicIsVisitedOnce promises that the removal of many brokers does not copy a topic once for each of them.
func TestSharedTopicIsVisitedOnce(t *testing.T) {
	w := newWorld(t)
	w.register(reg("other", 0, "O", topics(manyNames(100)...)))
	brokers := []string{"x", "y", "z"}
	for _, name := range brokers {
		w.register(reg(name, 0, "A", topics("shared", "only-"+name)))
	}
	visits := 0
	for range w.state().topicsWith(brokers) {
		visits++
	}
	if visits != 4 {
		t.Errorf("%d visits of 4 topics", visits)
	}
}
