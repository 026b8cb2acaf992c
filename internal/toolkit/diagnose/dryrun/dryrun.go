package dryrun

import (
	"slices"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/toolkit/diagnose/verdict"
	"namesrv/remoting/protocol"
)

// Of previews an operation. The error has KindBadRequest if the operation is invalid, and KindNotFound if the broker of
// a wipe or an eviction is unknown.
func Of(m *fleet.Model, op api.Operation) (api.Preview, error) {
	after, topics, err := apply(m.State(), op)
	if err != nil {
		return api.Preview{}, err
	}
	return compare(m, after, topics), nil
}

// OfKV previews the storing of KV entries.
func OfKV(m *fleet.Model, entries []api.KV) (api.Preview, error) {
	state := m.State()
	var orders, drains []fsm.KVWrite
	var topics []string
	for _, e := range entries {
		switch write := (fsm.KVWrite{Key: e.Key, Value: e.Value}); e.Namespace {
		case fsm.OrderNamespace:
			orders, topics = append(orders, write), append(topics, e.Key)
		case fsm.DrainNamespace:
			drains, topics = append(drains, write), append(topics, topicsUsing(state, e.Key)...)
		}
	}
	after, err := state.After(fsm.PutKVBatch(fsm.OrderNamespace, orders), fsm.PutKVBatch(fsm.DrainNamespace, drains))
	if err != nil {
		return api.Preview{}, badRequest(err)
	}
	return compare(m, after, topics), nil
}

// Between previews the replacement of all tables.
func Between(before, after *fsm.State) api.Preview {
	var topics []string
	for t := range before.Topics() {
		topics = append(topics, t.Name)
	}
	return compare(fleet.Of(before), after, topics)
}

// compare lists the differences of some topics, whose names may repeat.
func compare(m *fleet.Model, after *fsm.State, topics []string) (p api.Preview) {
	before := m.State()
	system, names := before.SystemTopics(), slices.Compact(slices.Sorted(slices.Values(topics)))
	for t, d := range fleet.Differences(m, m.With(after), names) {
		if protocol.HasSystemName(t.Name) { // the retry topic of an orderly group has the order flag, but no producers
			continue
		}
		isUsers := !system.Has(t.Name)
		if isUsers {
			addLoss(t.Name, d.Send, &p.Unwritable, &p.PartlyWritable)
			addLoss(t.Name, d.Read, &p.Unreadable, &p.PartlyReadable)
		}
		switch {
		case !d.MovesKeys:
		case before.IsKeyed(t) || after.IsKeyed(after.Topic(t.Name)):
			p.Ordered = append(p.Ordered, t.Name)
		case isUsers && !protocol.IsUnlistedTopic(t.Name) && verdict.TypeOf(t) == api.Unknown:
			p.Unknown = append(p.Unknown, t.Name)
		}
	}
	return p
}

func addLoss(topic string, loss fleet.Loss, total, partial *[]string) {
	switch {
	case !loss.IsWorse:
	case loss.Left == fleet.None:
		*total = append(*total, topic)
	default:
		*partial = append(*partial, topic)
	}
}
