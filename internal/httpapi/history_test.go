package httpapi

import (
	"fmt"
	"slices"
	"testing"

	"namesrv/admin/api"
	"namesrv/fsm/eventlog"
	"namesrv/fsm/history"
)

// TestSelectedEvents checks which events a request gets from a history that has already deleted its oldest events.
func TestSelectedEvents(t *testing.T) {
	events := []*history.Event{
		{Index: 5, Kind: history.Broker, Broker: "a", Topics: []string{"T", "U"}},
		{Index: 6, Kind: history.KV},
		{Index: 8, Kind: history.Topic, Broker: "b", Topics: []string{"T"}},
		{Index: 9, Kind: history.Table},
		{Index: 10, Kind: history.Broker, Broker: "c", Topics: []string{"A"}, MoreTopics: 900},
	}
	log := eventlog.Restored(events, 4)
	tests := []struct {
		filter api.EventFilter
		want   []uint64
		index  uint64
		reset  bool
	}{
		{api.EventFilter{}, []uint64{5, 6, 8, 9, 10}, 10, false},
		{api.EventFilter{Limit: 2}, []uint64{9, 10}, 10, false},
		{api.EventFilter{After: 4, Cluster: "u"}, []uint64{5, 6, 8, 9, 10}, 10, false},
		{api.EventFilter{After: 3, Cluster: "u"}, nil, 10, true},
		{api.EventFilter{After: 6, Cluster: "u"}, []uint64{8, 9, 10}, 10, false},
		{api.EventFilter{After: 20, Cluster: "u"}, nil, 20, false}, // the client has got the events up to index 20 from another peer, but this peer only has those up to index 10
		{api.EventFilter{After: 6, Cluster: "other"}, nil, 10, true},
		{api.EventFilter{Topic: "T"}, []uint64{5, 8, 9, 10}, 10, false},
		{api.EventFilter{Topic: "T", Limit: 2}, []uint64{8, 9}, 10, false}, // event 8 names the topic, so it is more useful than the newer event 10, whose list of topics is incomplete
		{api.EventFilter{Topic: "V", Limit: 2}, []uint64{9, 10}, 10, false},
		{api.EventFilter{Broker: "b"}, []uint64{8, 9}, 10, false},
		{api.EventFilter{Kind: history.KV}, []uint64{6}, 10, false},
	}
	for _, tc := range tests {
		t.Run(fmt.Sprintf("%+v", tc.filter), func(t *testing.T) {
			got := eventsOf(log, "u", tc.filter, byNames(tc.filter.Topic))
			if got.More != (tc.filter.Limit > 0 && tc.filter.Topic != "V") {
				t.Errorf("more: %t", got.More)
			}
			var indexes []uint64
			for _, e := range got.Events {
				indexes = append(indexes, e.Index)
			}
			if !slices.Equal(indexes, tc.want) || got.Index != tc.index || got.Reset != tc.reset || got.Cluster != "u" {
				t.Errorf("events %v, index %d, reset %t", indexes, got.Index, got.Reset)
			}
		})
	}
}
