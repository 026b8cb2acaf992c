package scaling

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"namesrv/internal/toolkit/provision"
	"namesrv/remoting/protocol"
)

// readTemplate reads what the broker is to get: everything, or the chosen topics.
func (a *adder) readTemplate(ctx context.Context, source *provision.Broker, f fleet) (*provision.Template, error) {
	if len(a.Topics) == 0 {
		return provision.ReadTemplate(ctx, source, f.isUserTopic)
	}
	table, err := source.Topics(ctx)
	if err != nil {
		return nil, err
	}
	isChosen := make(map[string]bool, len(a.Topics))
	for _, name := range a.Topics {
		t, exists := table.Topics[name]
		isSpecial := table.IsStatic(t) || !f.isUserTopic(t)
		switch {
		case protocol.IsUnlistedTopic(name), exists && isSpecial:
			return nil, fmt.Errorf("cannot copy %s, which is a static topic, a light message queue or a system topic", name)
		case !exists:
			return nil, fmt.Errorf("%s has no topic %q; see: namesrv topic list", a.Like, name)
		}
		isChosen[name] = true
	}
	template, err := provision.ReadTemplate(ctx, source, func(t provision.Topic) bool { return isChosen[t.Name] })
	if err != nil {
		return nil, err
	}
	delete(template.Topics, provision.ProxyTopic)
	template.Skipped = nil
	return template, nil
}

// stage limits the goal of [adder.fill] on a live broker, so that producers get no new queue before [adder.open].
func (a *adder) stage(now *target) {
	topics, groups := a.template.KeepSettings(now.have, now.changes)
	if len(topics) > 0 {
		a.Logf("%s keeps its own settings for these topics: %s", a.Broker, provision.ListNames(topics))
	}
	a.keptTopics, a.keptGroups = append(a.keptTopics, topics...), append(a.keptGroups, groups...)
	now.changes = a.template.ChangesFor(now.have)
	now.unserved = a.template.Unserved(now.changes)
	now.goal = a.template.Staged(now.unserved)
	now.pending = now.goal.ChangesFor(now.have)
}

// opening returns the sorted names of the topics for which producers will start to use the broker.
func (a *adder) opening(now target) []string {
	if !a.isLive {
		all := provision.TopicTable{Topics: maps.Clone(a.template.Topics)}
		maps.Copy(all.Topics, now.have.Topics)
		return all.Names(now.fleet.isUserTopic)
	}
	names := slices.Clone(now.unserved)
	for _, order := range a.missingOrders(now.fleet) {
		names = append(names, order.Key)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// open gives the staged topics of a live broker their write queues. Producers with an order configuration use every broker
// that it lists, so those are extended last.
func (a *adder) open(ctx context.Context, now target) error {
	if len(now.unserved) > 0 {
		result, err := a.template.Apply(ctx, a, now.master)
		if err := cmp.Or(err, result.Err()); err != nil {
			return err
		}
	}
	return a.extendOrders(now.fleet)
}
