package backend

import (
	"context"
	"slices"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm/history"
)

// Events returns changes of brokers, topics and other replicated data from the history that the cluster stores. If
// there is a leader, this peer first waits until it has received the newest changes.
func (v *tablesService) Events(ctx context.Context, f api.EventFilter) (api.Events, error) {
	if err := v.Update(ctx); err != nil {
		return api.Events{}, err
	}
	return v.NewEvents(f), nil
}

// NewEvents returns changes from this peer's copy of the history, which may lack the newest changes in the cluster.
func (v *tablesService) NewEvents(f api.EventFilter) api.Events {
	state := v.tables.State()
	if f.Unstored {
		state = v.tables.Overlay.State()
	}
	return eventsOf(state.History(), v.node.UUID(), f)
}

// Changed returns a channel that is closed at the next change of the history.
func (v *tablesService) Changed() <-chan struct{} { return v.tables.Changed() }

// eventsOf returns the newest events that a filter selects.
func eventsOf(log history.Log, cluster string, f api.EventFilter) api.Events {
	if f.Cluster != "" && f.Cluster != cluster {
		return api.Events{Cluster: cluster, Index: log.Last(), Reset: true}
	}
	out := api.Events{Cluster: cluster, Index: max(log.Last(), f.After)} // do not return a lower index than After, because another peer may already have sent later events
	if f.After > 0 && f.After < log.Dropped() {
		out.Reset = true
		return out
	}
	events := log.After(f.After)
	for _, i := range selectEvents(events, f) {
		out.Events = append(out.Events, api.Event{Time: time.UnixMilli(events[i].Millis).UTC(), Event: *events[i]})
	}
	return out
}

// selectEvents returns the positions of the newest events that match a filter. An event that names only some of its many
// topics, and not the one in the filter, possibly does not concern it, and is returned only if there is space left.
func selectEvents(events []*history.Event, f api.EventFilter) []int {
	var found, unsure []int
	for i, e := range slices.Backward(events) {
		if f.Limit > 0 && len(found) == f.Limit {
			break
		}
		switch {
		case !isSelected(e, f):
		case f.Topic != "" && e.Kind != history.Table && !slices.Contains(e.Topics, f.Topic):
			unsure = append(unsure, i)
		default:
			found = append(found, i)
		}
	}
	if f.Limit > 0 {
		unsure = unsure[:min(len(unsure), f.Limit-len(found))]
	}
	found = append(found, unsure...)
	slices.Sort(found)
	return found
}

func isSelected(e *history.Event, f api.EventFilter) bool {
	return (f.Since.IsZero() || e.Millis >= f.Since.UnixMilli()) &&
		(f.Topic == "" || e.Changes(f.Topic)) &&
		(f.Broker == "" || e.Broker == f.Broker || e.Kind == history.Table) &&
		(f.Kind == "" || e.Kind == f.Kind)
}
