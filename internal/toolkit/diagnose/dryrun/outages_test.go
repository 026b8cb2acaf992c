package dryrun

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

// broker describes a master with the topic T and two system topics.
func broker(name string, queues, perm int32) *fsm.Registration {
	r := &fsm.Registration{Cluster: "C" + name, Broker: name, Addr: name + ":1", HasTable: true}
	for _, topic := range []string{"%RETRY%g", "T", protocol.OldAutoCreateTopic} {
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: topic, ReadQueueNums: 8, WriteQueueNums: queues, Perm: perm})
	}
	return r
}

func plain(name string) fsm.Proposal { return fsm.RegisterBroker(broker(name, 8, 6)) }

func slave(name string) fsm.Proposal {
	r := broker(name, 8, 6)
	r.ID, r.Addr = 1, name+":2"
	return fsm.RegisterBroker(r)
}

// static returns the owner of one of T's logical queues.
func static(name string, queue, total int32) fsm.Proposal {
	r := broker(name, 8, 6)
	r.Mappings = []protocol.QueueMapping{
		{Topic: "T", BrokerName: name, TotalQueues: total, CurrIDs: []protocol.IDPair{{Logic: queue}}},
	}
	return fsm.RegisterBroker(r)
}

func order(conf string) fsm.Proposal { return fsm.PutKV(fsm.OrderNamespace, "T", conf) }

// outages returns the topics that would be unwritable, partly writable, unreadable and partly readable.
func outages(p api.Preview) string {
	return fmt.Sprint(p.Unwritable, p.PartlyWritable, p.Unreadable, p.PartlyReadable)
}

func TestOutages(t *testing.T) {
	const (
		harmless, noSends, someSends = "[] [] [] []", "[T] [] [] []", "[] [T] [] []"
		nothingWorks, halfWorks      = "[T] [] [T] []", "[] [T] [] [T]"
	)
	type commands = []fsm.Proposal
	a, b := plain("a"), plain("b")
	wipe, evict := api.Operation{Action: api.ActionWipeWrite, Name: "a"}, api.Operation{Action: api.ActionEvict, Name: "a:1"}
	setOrder := func(conf string) api.Operation {
		return api.Operation{Action: api.ActionSetOrder, Name: "T", Value: conf}
	}
	deleteIn := func(cluster string) api.Operation {
		return api.Operation{Action: api.ActionDeleteTopic, Name: "T", Value: cluster}
	}
	for name, tc := range map[string]struct {
		fleet commands
		op    api.Operation
		want  string
	}{
		"wipe of the only master":      {commands{a}, wipe, noSends},
		"wipe of one of two":           {commands{a, b}, wipe, harmless},
		"wipe beside a drained broker": {commands{a, b, drainCommand("b")}, wipe, noSends},
		"second wipe":                  {commands{a, fsm.WipeWrite("a")}, wipe, harmless},
		"wipe of a static topic":       {commands{static("a", 0, 1)}, wipe, harmless},
		"wipe of an ordered topic":     {commands{a, enableOrder, order("a:8")}, wipe, harmless},

		"eviction of the only broker":     {commands{a}, evict, nothingWorks},
		"eviction of one of two":          {commands{a, b}, evict, harmless},
		"eviction beside a slave":         {commands{a, slave("a")}, evict, noSends},
		"eviction of a slave":             {commands{a, slave("a")}, api.Operation{Action: api.ActionEvict, Name: "a:2"}, harmless},
		"eviction from an order entry":    {commands{a, b, enableOrder, order("a:8;b:8")}, evict, someSends},
		"eviction of a static owner":      {commands{static("a", 0, 2), static("b", 1, 2)}, evict, halfWorks},
		"eviction of a second such owner": {commands{static("a", 0, 3), static("b", 1, 3)}, evict, halfWorks},

		"malformed entry":         {commands{a, enableOrder}, setOrder("a:4;b"), nothingWorks},
		"too many queues":         {commands{a, enableOrder}, setOrder("a:16"), someSends},
		"entry without an effect": {commands{a}, setOrder("gone:4"), harmless},
		"partial repair":          {commands{a, enableOrder, order("gone:4")}, setOrder("a:4;gone:4"), harmless},
		"entry takes effect": {
			commands{a, order("gone:4")}, api.Operation{Action: api.ActionEnableOrder, Value: "true"}, noSends},
		"undrain of an absent broker": {
			commands{a, enableOrder, order("a:4;b:4"), drainCommand("b")}, api.Operation{Action: api.ActionUndrain, Name: "b"}, someSends},

		"deletion of the whole topic":   {commands{a, b}, deleteIn(""), harmless},
		"deletion of its writable part": {commands{a, b, drainCommand("b")}, deleteIn("Ca"), noSends},
	} {
		got, err := Of(fleet.Of(stateOf(t, tc.fleet...)), tc.op)
		if err != nil || outages(got) != tc.want {
			t.Errorf("%s: %s, %v; want %s", name, outages(got), err, tc.want)
		}
	}
}

func TestEntriesArePreviewedTogether(t *testing.T) {
	drains := []api.KV{{Namespace: fsm.DrainNamespace, Key: "a"}, {Namespace: fsm.DrainNamespace, Key: "b"}}
	state := stateOf(t, plain("a"), plain("b"))
	for count, want := range map[int][]string{1: nil, 2: {"T"}} {
		if got, err := OfKV(fleet.Of(state), drains[:count]); err != nil || !slices.Equal(got.Unwritable, want) {
			t.Errorf("%d drains: %+v, %v", count, got, err)
		}
	}
}

func TestUnknownBrokerIsNotHarmless(t *testing.T) {
	for _, op := range []api.Operation{
		{Action: api.ActionWipeWrite, Name: "b"},
		{Action: api.ActionEvict, Name: "b:1"},
		{Action: api.ActionEvict, Name: "a:1", Value: "b"},
	} {
		_, err := Of(fleet.Of(stateOf(t, plain("a"))), op)
		if failed, ok := errors.AsType[*api.Error](err); !ok || failed.Kind != api.KindNotFound {
			t.Errorf("%+v: %v", op, err)
		}
	}
}

func TestDrain(t *testing.T) {
	type commands = []fsm.Proposal
	const harmless, unwritable = "{[] []}", "{[T] []}"
	a, b, readOnly := plain("a"), plain("b"), fsm.RegisterBroker(broker("a", 8, 4))
	for name, tc := range map[string]struct {
		fleet commands
		want  string
	}{
		"the only broker":              {commands{a}, unwritable},
		"wiped":                        {commands{a, fsm.WipeWrite("a")}, unwritable},
		"another broker":               {commands{a, b}, harmless},
		"the other is drained":         {commands{a, b, drainCommand("b")}, unwritable},
		"the other is read-only":       {commands{a, fsm.RegisterBroker(broker("b", 8, 4))}, unwritable},
		"the other has no queues":      {commands{a, fsm.RegisterBroker(broker("b", 0, 6))}, unwritable},
		"the other has no master":      {commands{a, slave("b")}, unwritable},
		"ordered on both":              {commands{a, b, enableOrder, order("a:8;b:8")}, harmless},
		"ordered on the drained one":   {commands{a, b, enableOrder, order("a:8")}, harmless},
		"ordered on an unknown broker": {commands{a, b, enableOrder, order("a:8;c:8")}, unwritable},
		"ordered without queues":       {commands{a, b, enableOrder, order("a:8;b:0")}, unwritable},
		"an order without effect":      {commands{a, b, order("a:8;c:8")}, harmless},
		"a read-only topic":            {commands{readOnly}, harmless},
		"read-only, but ordered":       {commands{readOnly, enableOrder, order("a:8")}, unwritable},
		"a static topic":               {commands{static("a", 0, 1)}, "{[] [T]}"},
		"a static topic of another":    {commands{a, static("b", 0, 1)}, harmless},
	} {
		for _, last := range []fsm.Proposal{fsm.DoNothing(), drainCommand("a")} {
			got, err := Drain(fleet.Of(stateOf(t, append(tc.fleet, last)...)), "a")
			if err != nil || fmt.Sprint(got) != tc.want {
				t.Errorf("%s: %v, %v; want %s", name, got, err, tc.want)
			}
		}
	}
}
