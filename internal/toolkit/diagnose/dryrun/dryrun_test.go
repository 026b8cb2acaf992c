package dryrun

import (
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

func master(name string) fsm.Proposal {
	r := &fsm.Registration{Cluster: "C" + name, Broker: name, Addr: name + ":1", HasTable: true}
	for topic, traits := range map[string]protocol.TopicTraits{
		"fifo": {Type: protocol.TypeFIFO}, "only-" + name: {Type: protocol.TypeFIFO}, "old": {}, "%RETRY%g": {},
		"%RETRY%orderly":            {Type: protocol.TypeNone, Order: protocol.Ordered},
		protocol.OldAutoCreateTopic: {},
		"flag":                      {Type: protocol.TypeNone, Order: protocol.Ordered},
		"kv":                        {Type: protocol.TypeNormal}, "plain": {Type: protocol.TypeNormal},
	} {
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: topic, ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6, Traits: traits})
	}
	return fsm.RegisterBroker(r)
}

// stateAfter returns two brokers' tables after a command.
func stateAfter(t *testing.T, last fsm.Proposal) *fsm.State {
	t.Helper()
	return stateOf(t, master("a"), master("b"), fsm.PutKV(fsm.OrderNamespace, "kv", "a:4;b:4"), enableOrder, last)
}

var enableOrder = fsm.ChangeSettings(map[string]string{"orderMessageEnable": "true"})

func stateOf(t testing.TB, commands ...fsm.Proposal) *fsm.State {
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

func text(m api.Preview) string {
	return strings.Join(m.Ordered, " ") + "|" + strings.Join(m.Unknown, " ")
}

func TestKeyMoves(t *testing.T) {
	nothing := fsm.DoNothing()
	drained, wiped := fsm.PutKV(fsm.DrainNamespace, "a", "drained"), fsm.WipeWrite("a")
	lost := fsm.DropTopics(fsm.TopicDrop{Key: fsm.Key("Ca", "a", "a:1"), Topics: []string{"fifo", "only-a"}})
	for i, tc := range []struct {
		after             fsm.Proposal
		action            api.Action
		name, value, want string
	}{
		{nothing, api.ActionDrain, "a", "", "fifo flag kv|old"},
		{drained, api.ActionDrain, "a", "", "|"},
		{drained, api.ActionUndrain, "a", "", "fifo flag kv|old"},
		{nothing, api.ActionWipeWrite, "a", "", "fifo flag|old"},
		{drained, api.ActionWipeWrite, "a", "", "|"},
		{nothing, api.ActionAddWrite, "a", "", "|"},
		{wiped, api.ActionAddWrite, "a", "", "fifo flag|old"},
		{nothing, api.ActionEvict, "a:1", "", "fifo flag|old"},
		{lost, api.ActionRestoreTopics, "a", "", "fifo|"},
		{lost, api.ActionRestoreTopics, "a", "4", "|"},
		{lost, api.ActionForgetTopics, "a", "", "|"},
		{nothing, api.ActionDeleteTopic, "fifo", "Ca", "fifo|"},
		{nothing, api.ActionDeleteTopic, "fifo", "", "|"},
		{nothing, api.ActionSetOrder, "kv", "b:4;a:4", "kv|"},
		{nothing, api.ActionSetOrder, "kv", "", "kv|"},
		{nothing, api.ActionSetOrder, "plain", "a:8;b:8", "|"},
		{nothing, api.ActionEnableOrder, "", "false", "kv|"},
	} {
		got, err := Of(fleet.Of(stateAfter(t, tc.after)), api.Operation{Action: tc.action, Name: tc.name, Value: tc.value})
		if err != nil || text(got) != tc.want {
			t.Errorf("case %d, %s: %q, %v; want %q", i, tc.action, text(got), err, tc.want)
		}
	}
	if got := text(Between(stateAfter(t, wiped), stateAfter(t, nothing))); got != "fifo flag|old" {
		t.Errorf("between two states: %q", got)
	}
	if _, err := Of(fleet.Of(stateAfter(t, nothing)), api.Operation{Action: "typo"}); err == nil {
		t.Error("an unknown action was accepted")
	}
}
