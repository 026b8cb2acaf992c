package findings

import (
	"slices"
	"testing"
)

func TestLostTopics(t *testing.T) {
	lost := func(names ...string) Input {
		return Input{Groups: []Group{{Name: "b", Lost: names}}, Topics: slices.Values([]Topic{topic("kept", "b"), topic("other", "c")})}
	}
	stale := lost("a1", "a2")
	stale.Topics = slices.Values([]Topic{topic("a1", "b"), topic("a2", "b"), topic("kept", "b")})
	testRule(t, lostTopics, []ruleTest{
		{"lost, but still in the tables", stale, []string{"Broker b came back without 2 topics"}},
		{"back with fewer queues", Input{Groups: []Group{{Name: "b", Shrunk: []string{"a1"}}}, Topics: stale.Topics},
			[]string{"Broker b has 1 topic with fewer queues than before"}},
		{"one lost and one with fewer queues", Input{Topics: stale.Topics,
			Groups: []Group{{Name: "b", Lost: []string{"a2"}, LostSole: true, Shrunk: []string{"a1"}}}},
			[]string{"Broker b came back without 1 topic"}},
		{"nothing lost", lost(), nil},
		{"one of two moved to another broker", lost("a"), nil},
		{"one of two that no other broker has", Input{Groups: []Group{{Name: "b", Lost: []string{"a"}, LostSole: true}}, Topics: stale.Topics}, []string{"Broker b came back without 1 topic"}},
		{"one that other brokers have, but producers still send here",
			Input{Groups: []Group{{Name: "b", Lost: []string{"a"}, LostWritable: true}}, Topics: stale.Topics},
			[]string{"Broker b came back without 1 topic"}},
		{"more lost than kept", lost("a1", "a2", "a3", "a4"), []string{"Broker b came back without 4 topics"}},
	})
}

func TestLostLMQDoesNotBlameTheStore(t *testing.T) {
	onlyLMQs := missingTopics(&Group{Name: "b", Lost: []string{"%LMQ%a", "%LMQ%b"}})
	wantParts(t, onlyLMQs.Finding, "do not register light message queues", "namesrv topic restore b")
	mixed := missingTopics(&Group{Name: "b", Lost: []string{"%LMQ%a", "orders"}})
	wantParts(t, mixed.Finding, "has lost its store")
}
