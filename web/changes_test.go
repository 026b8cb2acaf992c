package web

import (
	"slices"
	"testing"

	"namesrv/admin/api"
	"namesrv/fsm/history"
)

func TestChangesNameUserTopicsFirst(t *testing.T) {
	e := history.Event{Broker: "broker-a", Topics: []string{"BenchmarkTest", "DefaultCluster", "DefaultCluster_REPLY_TOPIC", "broker-a", "payments"}}
	if got := topicsOfChange(api.Event{Event: e}); !slices.Equal(got.Shown, []string{"payments", "BenchmarkTest", "DefaultCluster"}) || got.More != 2 {
		t.Errorf("%+v", got)
	}
}
