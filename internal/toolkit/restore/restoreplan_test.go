package restore

import (
	"fmt"
	"slices"
	"testing"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

func stateAfter(t *testing.T, commands ...fsm.Proposal) *fsm.State {
	t.Helper()
	tables := fsm.New()
	for i, command := range commands {
		decoded, err := fsm.Decode(command.Encode(fsm.Level))
		if err != nil {
			t.Fatal(err)
		}
		tables.Apply(uint64(i+1), 1, decoded)
	}
	return tables.State()
}

func TestRestoreKeepsTraits(t *testing.T) {
	type topics map[string]protocol.TopicTraits
	register := func(name string, list topics) fsm.Proposal {
		r := &fsm.Registration{Cluster: "C", Broker: name, Addr: "239.0.0.1:1", HasTable: true}
		for topic, traits := range list {
			r.Topics = append(r.Topics, protocol.TopicConfig{Name: topic, Perm: 4, Traits: traits})
		}
		if _, found := list["static"]; found {
			r.Mappings = []protocol.QueueMapping{{Topic: "static", BrokerName: name}}
		}
		return fsm.RegisterBroker(r)
	}
	fifo := protocol.TopicTraits{Type: protocol.TypeFIFO, Order: protocol.Ordered}
	delay := protocol.TopicTraits{Type: protocol.TypeDelay, Order: protocol.Unordered}
	const system = protocol.OldAutoCreateTopic // counts as lost in the tables, but is not restored
	state := stateAfter(t,
		register("a", topics{"agreed": {}, "disputed": {}, "own": delay, "static": {}, system: {}}),
		register("b", topics{"agreed": fifo, "disputed": fifo, "own": fifo, "static": {}}),
		register("c", topics{"agreed": {Type: protocol.TypeNone}, "disputed": delay}),
		fsm.DropTopics(fsm.TopicDrop{Key: fsm.Key("C", "a", "239.0.0.1:1"),
			Topics: []string{system, "agreed", "disputed", "own", "static"}}),
	)
	plan, err := PlanRestore(state, "a", Options{Perm: 6, Type: protocol.TypeNormal})
	if err != nil || !slices.Equal(plan.Static, []string{"static"}) {
		t.Fatalf("%+v, %v", plan, err)
	}
	var got []string
	for _, lost := range plan.Topics {
		topic := provisionedTopic(lost)
		got = append(got, fmt.Sprintf("%s %v %v %d", topic.Name, topic.Attributes, topic.IsOrdered, topic.Perm))
	}
	want := []string{"agreed map[message.type:FIFO] true 6", "disputed map[message.type:NORMAL] false 6",
		"own map[message.type:DELAY] false 6"}
	if !slices.Equal(got, want) {
		t.Errorf("created %q, want %q", got, want)
	}
}
