package verdict

import (
	"slices"
	"testing"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

func stateOf(t *testing.T, commands ...fsm.Proposal) *fsm.State {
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

// registration describes a broker with the topic T and two system topics.
func registration(name string, id int64, queues, perm int32) *fsm.Registration {
	r := &fsm.Registration{Cluster: "C", Broker: name, Addr: name + ":1", ID: id, HasTable: true, DataVersion: protocol.DataVersion{Counter: 1}}
	for _, topic := range []string{"%RETRY%g", "T", name} {
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: topic, ReadQueueNums: 8, WriteQueueNums: queues, Perm: perm})
	}
	return r
}

func master(name string) fsm.Proposal { return fsm.RegisterBroker(registration(name, 0, 8, 6)) }
func drain(name string) fsm.Proposal  { return fsm.PutKV(fsm.DrainNamespace, name, "drained") }

var serving = api.Status{Formed: true, Linearizable: true}

func TestVerdictAfterDrain(t *testing.T) {
	ordered := fsm.ChangeSettings(map[string]string{"orderMessageEnable": "true"})
	order := func(value string) fsm.Proposal { return fsm.PutKV(fsm.OrderNamespace, "T", value) }
	tests := []struct {
		name       string
		others     []fsm.Proposal
		unwritable bool
	}{
		{"the only broker", nil, true},
		{"drained already", []fsm.Proposal{drain("a")}, true},
		{"another broker", []fsm.Proposal{master("b")}, false},
		{"the other is drained", []fsm.Proposal{master("b"), drain("b")}, true},
		{"the other is read only", []fsm.Proposal{fsm.RegisterBroker(registration("b", 0, 8, 4))}, true},
		{"the other has no queues", []fsm.Proposal{fsm.RegisterBroker(registration("b", 0, 0, 6))}, true},
		{"the other has no master", []fsm.Proposal{fsm.RegisterBroker(registration("b", 1, 8, 6))}, true},
		{"ordered on both", []fsm.Proposal{master("b"), ordered, order("a:8;b:8")}, false},
		{"ordered on the drained one, so producers use the queues", []fsm.Proposal{master("b"), ordered, order("a:8")}, false},
		{"ordered on an unknown broker", []fsm.Proposal{master("b"), ordered, order("a:8;c:8")}, true},
		{"ordered without queues", []fsm.Proposal{master("b"), ordered, order("a:8;b:0")}, true},
		{"an order without effect", []fsm.Proposal{master("b"), order("a:8;c:8")}, false},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			commands := append([]fsm.Proposal{master("a")}, tc.others...)
			text := "Serving, no problems found"
			if tc.unwritable {
				text = "Producers cannot send to 1 topic"
			}
			if got := Of(serving, fleet.Of(stateOf(t, append(commands, drain("a"))...)), nil); got.Text != text {
				t.Errorf("after the drain: %+v, want %q", got, text)
			}
		})
	}
}

func TestOf(t *testing.T) {
	working := fleet.Of(stateOf(t, master("a")))
	for want, got := range map[string]api.Verdict{
		"warn Waiting to join a cluster":               Of(api.Status{}, working, nil),
		"bad No leader: requests wait for an election": Of(api.Status{Formed: true}, working, nil),
		"warn Serving, but no broker is registered":    Of(serving, fleet.Of(stateOf(t)), nil),
		"warn Serving, but 1 problem needs attention":  Of(serving, working, []api.Finding{{}}),
		"bad Serving, but 2 problems need attention":   Of(serving, working, []api.Finding{{}, {Broken: true}}),
		"good Serving, no problems found":              Of(serving, working, nil),
	} {
		if got.Level+" "+got.Text != want {
			t.Errorf("%+v, want %s", got, want)
		}
	}
}

func TestOfPeersThatAreIsolated(t *testing.T) {
	own := func(cause api.Cause, formed bool) api.Status {
		return api.Status{ID: "n1", Formed: formed, Alone: &api.Isolation{Cause: cause}}
	}
	other := func(id string, cause api.Cause) api.Finding {
		return api.Finding{Broken: true, Cause: cause, About: []api.Object{{Name: id}}}
	}
	const serves, refuses = ": routes are still served, but writes are unavailable", ": routes are not served, and writes are unavailable"
	well := api.Status{ID: "n1", Formed: true, Linearizable: true}
	disks := []api.Finding{other("n2", api.CauseDiskFull), other("n3", api.CauseDiskHangs)}
	for _, tt := range []struct {
		status api.Status
		found  []api.Finding
		want   string
	}{
		{own(api.CauseDiskFull, true), disks, "bad Peer n1 is isolated because its disk is full" + serves + " on this peer"},
		{own(api.CauseDiskReadOnly, false), nil, "bad Peer n1 is isolated because its disk is read-only" + refuses + " on this peer"},
		{own(api.CauseBehind, true), nil, "bad Peer n1 is isolated because it cannot keep up with the leader" + serves + " on this peer"},
		{own(api.CauseNoLeader, false), nil, "warn Waiting to join a cluster"},
		{own(api.CauseNoLeader, true), nil, "bad Quorum lost" + serves},
		{own(api.CauseNoLeader, true), disks, "bad Quorum lost (the disk of n2 is full and the disk of n3 is unresponsive)" + serves},
		{api.Status{Formed: true, Alone: &api.Isolation{Cause: api.CauseNoLeader, Refuses: true}}, nil, "bad Quorum lost" + refuses},
		{well, disks[:1], "bad Serving, but the disk of n2 is full"},
		{well, []api.Finding{other("n2", api.CauseBehind)}, "bad Serving, but 1 problem needs attention"},
	} {
		if got := Of(tt.status, fleet.Of(stateOf(t, master("a"))), tt.found); got.Level+" "+got.Text != tt.want {
			t.Errorf("%+v, want %s", got, tt.want)
		}
	}
}

func TestTopicOfAStoppedBroker(t *testing.T) {
	stop := fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("C", "a", "a:1"), LogIndex: 1}}).WithCause(history.Cause{Client: "a:2", Peer: "n1"})
	for want, commands := range map[string][]fsm.Proposal{
		"1 topic has no route, because its broker was stopped": {master("a"), stop},
		"Serving, no problems found":                           {master("a"), stop, master("b")},
		"Serving, but no broker is registered":                 {master("a"), stop, fsm.ForgetLost("a")},
	} {
		if got := Of(serving, fleet.Of(stateOf(t, commands...)), nil); got.Text != want {
			t.Errorf("%+v, want %q", got, want)
		}
	}
	const want = "Serving, but 2 problems need attention. 1 topic has no route, because its broker was stopped"
	if got := Of(serving, fleet.Of(stateOf(t, master("a"), stop)), []api.Finding{{}, {}}); got.Text != want {
		t.Errorf("%+v, want %q", got, want)
	}
}

// The verdict is bad only in the cases that doctor reports.
func TestOnlyWritableBrokerIsGone(t *testing.T) {
	death := fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("C", "a", "a:1"), LogIndex: 1}})
	stop := fsm.Unregister(fsm.Key("C", "a", "a:1"), 1).WithCause(history.Cause{Client: "a:2", Peer: "n1"})
	readOnly := fsm.RegisterBroker(registration("b", 0, 8, 4))
	demotion := fsm.RegisterBroker(registration("b", 1, 8, 6))
	const blocked = "Producers cannot send to 1 topic"
	for _, tc := range []struct {
		name   string
		others []fsm.Proposal
		want   string
	}{
		{"stopped", []fsm.Proposal{readOnly, stop}, "warn " + blocked + ", because its writable broker was stopped"},
		{"died", []fsm.Proposal{readOnly, death}, "bad " + blocked},
		{"stopped, and the other is drained", []fsm.Proposal{master("b"), drain("b"), stop}, "bad " + blocked},
		{"stopped, and the other has no master", []fsm.Proposal{master("b"), demotion, stop}, "bad " + blocked},
	} {
		state := stateOf(t, append([]fsm.Proposal{master("a")}, tc.others...)...)
		if got := Of(serving, fleet.Of(state), nil); got.Level+" "+got.Text != tc.want {
			t.Errorf("%s: %+v, want %s", tc.name, got, tc.want)
		}
	}
}

func TestOldSystemTopicIsNotCounted(t *testing.T) {
	r := registration("a", 0, 8, 6)
	r.Topics[0].Name = protocol.OldAutoCreateTopic
	running := stateOf(t, fsm.RegisterBroker(r), drain("a"))
	dead := stateOf(t, fsm.RegisterBroker(r), fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("C", "a", "a:1"), LogIndex: 1}}))
	got := []int{UserTopics(running), countFailures(fleet.Of(running)).blocked, countFailures(fleet.Of(dead)).blocked}
	if !slices.Equal(got, []int{1, 1, 1}) {
		t.Errorf("user, blocked and unrouted topics: %v, want only T each time", got)
	}
}
