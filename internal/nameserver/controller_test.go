package nameserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/remoting/protocol"
)

// controllerChanges lists the requests with which tools change something at the controller.
var controllerChanges = []protocol.Code{protocol.ElectMaster, protocol.CleanBrokerData, protocol.UpdateControllerConfig}

// controllerRig is a name server with a controller. The brokers of the group "g" have the ids 1, 2 and so on. All of them are in
// sync, and the first one is master.
type controllerRig struct {
	*rig
	log     *logText
	brokers []*client
	calls   *brokerCalls
}

func newControllerRig(t *testing.T, brokers int, change ...func(*Config)) *controllerRig {
	t.Helper()
	r := &controllerRig{log: new(logText), calls: &brokerCalls{}}
	r.calls.firstResponses = func() bool {
		record := r.tables.State().MasterRecord("g")
		return len(r.calls.sent()) == 0 || record != nil && record.Master != 1 || record.IsInSwitchover()
	}
	r.rig = newRig(t, append(change, logTo(r.log), func(cfg *Config) { cfg.Brokers = clientOf(r.calls) })...)
	if _, err := applyTo(r.tables, 1, fsm.ChangeSettings(map[string]string{"enableControllerInNamesrv": "true"}).Encode(fsm.Level)); err != nil {
		t.Fatal(err)
	}
	r.brokers = r.start("g", brokers)
	r.eventually("the first master has its notice", func() bool { return len(r.calls.sent()) > 0 })
	return r
}

// start starts a group of brokers. All of them are in sync, and the first one is master.
func (r *controllerRig) start(group string, brokers int) (list []*client) {
	r.t.Helper()
	ids := []string{}
	for i := range brokers {
		c, id := r.dial(), strconv.Itoa(i+1)
		who := fields{"clusterName": "c", "brokerName": group}
		if next := c.want(protocol.Success, protocol.GetNextBrokerID, who).ExtFields["nextBrokerId"]; next != id {
			r.t.Fatalf("next id %s, want %s", next, id)
		}
		claim := fields{"clusterName": "c", "brokerName": group, "appliedBrokerId": id, "registerCheckCode": "host:" + id + ";1"}
		c.want(protocol.Success, protocol.ApplyBrokerID, claim)
		c.want(protocol.Success, protocol.ApplyBrokerID, claim) // a broker repeats this request if it has not received the response
		c.want(protocol.Success, protocol.ControllerRegister, fields{"clusterName": "c", "brokerName": group, "brokerId": id, "brokerAddress": "host:" + id})
		beat := heartbeat(id)
		beat["brokerName"] = group
		c.want(protocol.Success, protocol.BrokerHeartbeat, beat)
		if i == 0 {
			c.want(protocol.Success, protocol.ElectMaster, fields{"clusterName": "c", "brokerName": group, "brokerId": id, "designateElect": "false"})
		}
		list, ids = append(list, c), append(ids, id)
	}
	who := fields{"brokerName": group, "masterBrokerId": "1", "masterEpoch": "1"}
	list[0].want(protocol.Success, protocol.AlterSyncStateSet, who, []byte(`{"syncStateSet":[`+strings.Join(ids, ",")+`],"syncStateSetEpoch":1}`)...)
	return list
}

// brokerCalls simulates brokers that the controller calls. It records the notices that they receive. When the
// controller asks for the length of their logs, the broker at port N reports N messages.
type brokerCalls struct {
	firstResponses func() bool // the first broker answers until it has its first notice, and again when it is to step down or no longer master

	alwaysResponds atomic.Bool // the first broker answers whatever firstResponses says

	stopping atomic.Int64 // number of requests that the first broker answers before it dies
	replaced atomic.Bool  // a broker of another group answers at the address of the first broker

	mu      sync.Mutex // guards the field below
	notices []string
}

func (b *brokerCalls) InvokeSync(_ context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error) {
	if cmd.Code == protocol.NotifyBrokerRoleChanged {
		return b.notify(addr, cmd), nil
	}
	isGone := addr == "host:1" && !b.firstResponses() && !b.alwaysResponds.Load()
	if isGone && b.replaced.Load() {
		return &protocol.Command{Body: []byte(`{"brokerName":"other"}`)}, nil
	}
	if isGone && b.stopping.Add(-1) < 0 {
		return nil, errors.New("connection refused")
	}
	response := protocol.NewResponse(protocol.Success, "")
	response.Body = []byte(`{"brokerName":"g","epochList":[{"epoch":1,"startOffset":0,"endOffset":9}],"maxOffset":` + strings.TrimPrefix(addr, "host:") + `}`)
	return response, nil
}

func (b *brokerCalls) notify(addr string, cmd *protocol.Command) *protocol.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.notices = append(b.notices, addr+" "+cmd.ExtFields["masterAddress"])
	return protocol.NewResponse(protocol.Success, "")
}

func (b *brokerCalls) sent() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(slices.Values(b.notices))
}

// lead runs all tasks that elect masters, including those of the Raft leader, until the test ends.
func (r *controllerRig) lead(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	tasks := NewLeaderTasks(LeaderConfig{Interval: time.Hour, Sender: clientOf(r.calls), Logger: hclog.NewNullLogger()}, r.tables, r.sessions)
	r.raft.suspects = func(m *peerpb.Suspects) { tasks.elector.Suspect(m.Brokers) }
	var running sync.WaitGroup
	running.Go(func() { tasks.elector.Lead(ctx, r.raft, 1) })
	running.Go(func() { r.sessions.Run(ctx, r.raft, hclog.NewNullLogger()) })
	running.Go(func() { r.service.Controller.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
}

// TestMasterIsReplaced promises that another broker becomes master when the master dies or stops. Of the brokers in
// sync, it must be the one with the longest log. All brokers must be told who the new master is. This includes the
// former master, because its process may have been paused, and continue later.
func TestMasterIsReplaced(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*controllerRig){
		"killed": func(r *controllerRig) { r.brokers[0].Close() },
		"disconnected, but answering for a while": func(r *controllerRig) {
			r.calls.stopping.Store(2)
			r.dial().register(broker{cluster: "c", name: "g", addr: "host:1", epoch: 1, counter: 1, topics: []string{"t", "u"}})
			r.brokers[0].Close()
		},
		"address taken by another broker": func(r *controllerRig) {
			r.calls.replaced.Store(true)
			r.dial().register(broker{cluster: "c", name: "g", addr: "host:1", epoch: 1, counter: 1, topics: []string{"t", "u"}})
			r.brokers[0].Close()
		},
		"stopped": func(r *controllerRig) {
			r.calls.stopping.Store(1)
			r.brokers[0].register(broker{cluster: "c", name: "g", addr: "host:1", epoch: 1, counter: 1, topics: []string{"t", "u"}})
			r.brokers[0].want(protocol.Success, protocol.UnregisterBroker, fields{"clusterName": "c", "brokerName": "g", "brokerAddr": "host:1", "brokerId": "0"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newControllerRig(t, 3)
			for i, c := range r.brokers[1:] {
				c.register(broker{cluster: "c", name: "g", addr: fmt.Sprint("host:", i+2), id: i + 2, epoch: 1, counter: 1, topics: []string{"t", "u"}})
			}
			r.lead(t)
			end(r)
			r.eventually("broker 3 is master", func() bool {
				return r.brokers[1].want(protocol.Success, protocol.GetReplicaInfo, fields{"brokerName": "g"}).ExtFields["masterBrokerId"] == "3"
			})
			if r.calls.stopping.Load() > 0 {
				t.Error("the old master could still accept messages")
			}
			told := func() []string { // a new leader also repeats the notices about the first master
				return slices.DeleteFunc(r.calls.sent(), func(notice string) bool { return strings.HasSuffix(notice, " host:1") })
			}
			r.eventually("all brokers have a notice", func() bool { return len(told()) >= 3 })
			if diff := cmp.Diff([]string{"host:1 host:3", "host:2 host:3", "host:3 host:3"}, slices.Compact(told())); diff != "" {
				t.Errorf("notices (-want +got):\n%s", diff)
			}
		})
	}
}

// TestGroupIsDeletedMeanwhile covers a client that deletes a broker group as soon as another request has created or
// changed it. Such requests must get a response that makes the broker register again. The next heartbeat of the broker
// must create the group again.
func TestGroupIsDeletedMeanwhile(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.lead(t)
	r.raft.set(func(g *fakeRaft) {
		g.applied = func() {
			g.index++
			_, _ = applyTo(g.tables, g.index, fsm.ChangeMasterRecord("g", masters.Clean{}).Encode(fsm.Level))
		}
	})
	c := r.dial()
	c.want(protocol.BrokerNeedsRegistration, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1],"syncStateSetEpoch":2}`)...)
	c.want(protocol.BrokerNeedsRegistration, protocol.ControllerRegister, fields{"clusterName": "c", "brokerName": "g", "brokerId": "1", "brokerAddress": "host:1"})
	for range 2 {
		before := r.raft.entries()
		r.eventually("a heartbeat creates the group", func() bool {
			c.want(protocol.Success, protocol.BrokerHeartbeat, heartbeat("1"))
			return r.raft.entries() > before
		})
	}
}

func heartbeat(id string) fields {
	return fields{"clusterName": "c", "brokerName": "g", "brokerAddr": "host:" + id, "brokerId": id, "epoch": "0", "maxOffset": "5", "confirmOffset": "5",
		"heartbeatTimeoutMills": "10000", "electionPriority": "2147483647"}
}

func report(master, epoch string) fields {
	return fields{"brokerName": "g", "masterBrokerId": master, "masterEpoch": epoch}
}

// shown returns the response to CONTROLLER_GET_SYNC_STATE_DATA, which contains everything about the group "g".
func (r *controllerRig) shown() string {
	r.t.Helper()
	return string(r.brokers[0].want(protocol.Success, protocol.GetSyncStateData, nil, []byte(`["g","unknown"]`)...).Body)
}

func TestControllerAnswers(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.lead(t)
	for _, tc := range []struct {
		code protocol.Code
		ext  fields
		want fields
		body string
	}{
		{protocol.GetControllerMetadata, nil, fields{"group": "namesrv", "controllerLeaderId": "n1", "controllerLeaderAddress": "127.0.0.1:9876",
			"isLeader": "true", "peers": "n1:127.0.0.1:9876;"}, ""},
		{protocol.GetReplicaInfo, fields{"brokerName": "g"}, fields{"masterBrokerId": "1", "masterAddress": "host:1", "masterEpoch": "1"},
			`{"syncStateSet":[1,2],"syncStateSetEpoch":2}`},
		{protocol.ControllerRegister, fields{"clusterName": "c", "brokerName": "g", "brokerId": "2", "brokerAddress": "host:2"},
			fields{"clusterName": "c", "brokerName": "g", "masterBrokerId": "1", "masterAddress": "host:1", "masterEpoch": "1", "syncStateSetEpoch": "2"},
			`{"syncStateSet":[1,2],"syncStateSetEpoch":2}`},
		{protocol.GetSyncStateData, nil, nil, `{"replicasInfoTable":{"g":{"inSyncReplicas":[` +
			`{"alive":true,"brokerAddress":"host:1","brokerId":1,"brokerName":"g"},{"alive":true,"brokerAddress":"host:2","brokerId":2,"brokerName":"g"}],` +
			`"masterAddress":"host:1","masterBrokerId":1,"masterEpoch":1,"notInSyncReplicas":[],"syncStateSetEpoch":2}}}`},
		{protocol.ElectMaster, fields{"clusterName": "c", "brokerName": "g", "brokerId": "2", "designateElect": "true"},
			fields{"masterBrokerId": "2", "masterAddress": "host:2", "masterEpoch": "2", "syncStateSetEpoch": "3"},
			`{"brokerAddrs":{"1":"host:1","2":"host:2"},"brokerMemberGroup":{"brokerAddrs":{"1":"host:1","2":"host:2"},"brokerName":"g","cluster":"c"},"syncStateSet":[2]}`},
	} {
		var body []byte
		if tc.code == protocol.GetSyncStateData {
			body = []byte(`["g"]`)
		}
		got := r.brokers[1].want(protocol.Success, tc.code, tc.ext, body...)
		if diff := cmp.Diff(tc.want, got.ExtFields); diff != "" {
			t.Errorf("%v: header (-want +got):\n%s", tc.code, diff)
		}
		if string(got.Body) != tc.body || len(got.Body) > 0 && !json.Valid(got.Body) {
			t.Errorf("%v: body %s\nwant %s", tc.code, got.Body, tc.body)
		}
	}
}

// TestControllerRefuses sends requests with every kind of mistake. Each must get the response code of the Apache
// controller, and must not change anything.
func TestControllerRefuses(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	before, long := r.shown(), strings.Repeat("x", 2000)
	for _, tc := range []struct {
		name string
		code protocol.Code
		ext  fields
		body string
		want protocol.Code
	}{
		{"old master epoch", protocol.AlterSyncStateSet, report("1", "0"), `{"syncStateSet":[1],"syncStateSetEpoch":2}`, protocol.FencedMasterEpoch},
		{"old epoch of the set", protocol.AlterSyncStateSet, report("1", "1"), `{"syncStateSet":[1],"syncStateSetEpoch":1}`, protocol.FencedSyncEpoch},
		{"report of a slave", protocol.AlterSyncStateSet, report("2", "1"), `{"syncStateSet":[2],"syncStateSetEpoch":2}`, protocol.InvalidMaster},
		{"unknown broker in sync", protocol.AlterSyncStateSet, report("1", "1"), `{"syncStateSet":[1,7],"syncStateSetEpoch":2}`, protocol.InvalidReplicas},
		{"nothing new", protocol.AlterSyncStateSet, report("1", "1"), `{"syncStateSet":[1,2],"syncStateSetEpoch":2}`, protocol.AlterSyncStateSetFailed},
		{"no set", protocol.AlterSyncStateSet, report("1", "1"), "{}", protocol.SystemError},
		{"no body", protocol.AlterSyncStateSet, report("1", "1"), "", protocol.SystemError},
		{"master that stays", protocol.ElectMaster, fields{"brokerName": "g", "brokerId": "2", "designateElect": "false"}, "", protocol.MasterStillExists},
		{"election of an unknown broker", protocol.ElectMaster, fields{"brokerName": "g", "brokerId": "7", "designateElect": "true"}, "", protocol.ElectMasterFailed},
		{"election of a broker that nobody knows yet", protocol.ElectMaster, fields{"brokerName": "g", "brokerId": "7", "designateElect": "false"}, "", protocol.BrokerNeedsRegistration},
		{"election in an unknown group", protocol.ElectMaster, fields{"brokerName": "u", "brokerId": "1", "designateElect": "false"}, "", protocol.BrokerNeedsRegistration},
		{"broker of another cluster", protocol.ControllerRegister, fields{"clusterName": "d", "brokerName": "g", "brokerId": "3", "brokerAddress": "x"}, "", protocol.BrokerNeedsRegistration},
		{"id that is no number", protocol.ControllerRegister, fields{"clusterName": "c", "brokerName": "g", "brokerId": "x", "brokerAddress": "x"}, "", protocol.SystemError},
		{"long address", protocol.ControllerRegister, fields{"clusterName": "c", "brokerName": "g", "brokerId": "3", "brokerAddress": long}, "", protocol.SystemError},
		{"unknown group", protocol.GetReplicaInfo, fields{"brokerName": "u"}, "", protocol.BrokerMetadataNotExist},
		{"no names", protocol.GetSyncStateData, nil, "[]", protocol.SystemError},
		{"taken id", protocol.ApplyBrokerID, fields{"clusterName": "c", "brokerName": "g", "appliedBrokerId": "1", "registerCheckCode": "host:3;1"}, "", protocol.BrokerIDInvalid},
		{"claim of another cluster", protocol.ApplyBrokerID, fields{"clusterName": "d", "brokerName": "g", "appliedBrokerId": "3", "registerCheckCode": "host:3;1"}, "", protocol.BrokerIDInvalid},
		{"first id of a group", protocol.ApplyBrokerID, fields{"clusterName": "c", "brokerName": "u", "appliedBrokerId": "2", "registerCheckCode": "host:3;1"}, "", protocol.BrokerIDInvalid},
		{"cleaning a live broker", protocol.CleanBrokerData, fields{"brokerName": "g", "brokerControllerIdsToClean": "2"}, "", protocol.InvalidCleanRequest},
		{"cleaning a live group", protocol.CleanBrokerData, fields{"brokerName": "g"}, "", protocol.InvalidCleanRequest},
		{"cleaning ids that are no numbers", protocol.CleanBrokerData, fields{"brokerName": "g", "brokerControllerIdsToClean": "2;x"}, "", protocol.InvalidCleanRequest},
		{"cleaning an unknown group", protocol.CleanBrokerData, fields{"brokerName": "u"}, "", protocol.InvalidCleanRequest},
		{"forbidden setting", protocol.UpdateControllerConfig, nil, "enableControllerInNamesrv=false", protocol.NoPermission},
	} {
		if got := r.brokers[0].call(tc.code, tc.ext, []byte(tc.body)...); got.Code != tc.want || got.Remark == "" {
			t.Errorf("%s: %v %q, want %v", tc.name, got.Code, got.Remark, tc.want)
		}
	}
	if after := r.shown(); after != before {
		t.Errorf("the group has changed:\n%s\n%s", before, after)
	}
}

// TestLiveMasterIsElected promises that an administrator who elects the present master gets an error which says that
// this master is alive.
func TestLiveMasterIsElected(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	_, err := r.service.Controller.Elect(t.Context(), "g", 1)
	var refusal *masters.Refusal
	if !errors.As(err, &refusal) || !strings.Contains(refusal.Remark, "is alive") {
		t.Errorf("%T %v", err, err)
	}
}

// TestDeadBrokers promises that a broker that has closed its connection can neither be reported as in sync nor be
// elected.
func TestDeadBrokers(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.brokers[0].want(protocol.Success, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1],"syncStateSetEpoch":2}`)...)
	r.brokers[1].Close()
	r.eventually("broker 2 is dead", func() bool { return strings.Contains(r.shown(), `"notInSyncReplicas":[{"alive":false`) })
	r.brokers[0].want(protocol.BrokerNotAlive, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1,2],"syncStateSetEpoch":3}`)...)
	r.brokers[0].want(protocol.ElectMasterFailed, protocol.ElectMaster, fields{"brokerName": "g", "brokerId": "2", "designateElect": "true"})
	r.brokers[0].want(protocol.Success, protocol.CleanBrokerData, fields{"brokerName": "g", "brokerControllerIdsToClean": "2"})
	if got := r.shown(); strings.Contains(got, "host:2") {
		t.Errorf("the broker is still there: %s", got)
	}
	lines := strings.Join(r.log.lines(), "\n")
	for _, want := range []string{"elect master: who=", "clean brokers: who="} {
		if !strings.Contains(lines, want) {
			t.Errorf("no audit line with %q:\n%s", want, lines)
		}
	}
}

// TestLiveMasterStays promises that a live master stays master when another broker registers as master with a higher
// epoch, as if another controller had elected it.
func TestLiveMasterStays(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.brokers[0].register(broker{cluster: "c", name: "g", addr: "host:1", epoch: 1, counter: 1, topics: []string{"t", "u"}})
	before := r.shown()
	claim := broker{cluster: "c", name: "g", addr: "host:2", epoch: 9, counter: 1, topics: []string{"t", "u"}}
	r.dial().register(claim)
	if addr, _ := r.tables.State().BrokerGroup("g").Addr(0); addr != "host:1" || r.shown() != before {
		t.Errorf("master %s: %s", addr, r.shown())
	}
	r.brokers[0].Close()
	r.eventually("the claim counts after the master has died", func() bool {
		r.brokers[1].register(claim)
		return r.tables.State().MasterRecord("g").MasterEpoch == 9
	})
}

// TestAddressOfLiveBroker promises that a second broker with the same id cannot replace the address of a live one. If it has
// replaced the address while the first counted as dead, the first gets it back with its next heartbeat, because a
// running broker does not register again.
func TestAddressOfLiveBroker(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.lead(t)
	r.brokers[0].want(protocol.Success, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1],"syncStateSetEpoch":2}`)...)
	before, moved := r.shown(), fields{"clusterName": "c", "brokerName": "g", "brokerId": "2", "brokerAddress": "other:2"}
	r.dial().want(protocol.BrokerIDInvalid, protocol.ControllerRegister, moved)
	if after := r.shown(); after != before {
		t.Errorf("the address was replaced: %s", after)
	}
	r.brokers[1].Close()
	r.eventually("broker 2 is dead", func() bool { return strings.Contains(r.shown(), `"alive":false`) })
	second := r.dial()
	second.want(protocol.Success, protocol.ControllerRegister, moved)
	second.Close()
	back := r.dial()
	r.eventually("broker 2 has its address again", func() bool {
		back.want(protocol.Success, protocol.BrokerHeartbeat, heartbeat("2"))
		return r.shown() == before
	})
}

func (r *rig) eventually(what string, done func() bool) {
	r.t.Helper()
	for end := time.Now().Add(20 * time.Second); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			r.t.Fatalf("not within 20 s: %s", what)
		}
	}
}

// TestControllerIsOff promises that a name server does not support the requests of a controller until the controller is
// turned on.
func TestControllerIsOff(t *testing.T) {
	t.Parallel()
	c := newRig(t).dial()
	for code := protocol.AlterSyncStateSet; code <= protocol.ApplyBrokerID; code++ {
		c.want(protocol.RequestCodeNotSupported, code, nil)
	}
}
