package main

import (
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
)

// UndeletePlan knows a deletion of every topic. The topic's name selects what is special about it.
func fakeUndeletion(topic string, state api.UndeleteState) api.Undeletion {
	u := api.Undeletion{Topic: topic, Static: topic == "static",
		Brokers: []api.UndeletedQueues{{Broker: "a", Type: "FIFO", Order: "false", Perm: 6, State: state}}}
	switch topic {
	case "recreated":
		u.RecreatedOn = []string{"a"}
	case "half":
		u.Brokers = append(u.Brokers, api.UndeletedQueues{Broker: "b", State: api.UndeleteGone})
	}
	return u
}

func TestTopicUndelete(t *testing.T) {
	servePeer(t, "")
	for _, tc := range []struct {
		args, want string
		succeeds   bool
	}{
		{"T", "created T on 1 broker", true},
		{"T --dry-run", "nothing was changed", true},
		{"T --type X", "use a message type", false},
		{"T --group billing", "Before it starts, run:\n  namesrv topic undelete --group GROUP T", true},
		{"T --group T@billing", "use the name of a consumer group", false},
		{"half", "b: its master is not registered", false},
		{"crashing", "without queues until you repeat this command", false},
		{"static", "static queue mapping", false},
		{"recreated", "exists again with other settings on a", false},
	} {
		got := runProgram(t, strings.Fields("topic undelete "+tc.args)...)
		if (got.code == cliutil.ExitDone) != tc.succeeds || !strings.Contains(got.stdout+got.stderr, tc.want) {
			t.Errorf("%s: %+v", tc.args, got)
		}
	}
}
