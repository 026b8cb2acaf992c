package nameserver

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/cluster"
	"namesrv/internal/nameserver/controller"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/remoting/protocol"
)

// slowMaster lets a test decide when and how the first broker answers the request to step down.
type slowMaster struct {
	*brokerCalls
	test      context.Context // ends the notices that still wait for a hung broker
	isQueried func() bool     // reports whether a notice to the first broker is this request
	queried   chan *protocol.Command
	response  chan protocol.Code

	secondHangs, secondIsBehind, firstIsSlave, firstIsDead atomic.Bool
}

func (m *slowMaster) InvokeSync(ctx context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.test, cancel)()
	if addr == "host:2" && m.secondHangs.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	switch {
	case addr == "host:1" && m.firstIsDead.Load():
		return nil, errors.New("connection refused")
	case addr == "host:2" && cmd.Code == protocol.GetBrokerEpochCache && m.secondIsBehind.Load():
		return &protocol.Command{Body: []byte(`{"brokerName":"g","maxOffset":0}`)}, nil
	case cmd.Code == protocol.GetBrokerConfig && m.firstIsSlave.Load():
		return &protocol.Command{Body: []byte("brokerName=g\nbrokerRole=SLAVE\n")}, nil
	}
	if addr != "host:1" || cmd.Code != protocol.NotifyBrokerRoleChanged || cmd.ExtFields["masterAddress"] != "host:2" || !m.isQueried() {
		return m.brokerCalls.InvokeSync(ctx, addr, cmd)
	}
	m.queried <- cmd
	select {
	case code := <-m.response:
		return protocol.NewResponse(code, ""), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// switchoverRig is a group of two brokers whose master is being moved to the second one.
type switchoverRig struct {
	*controllerRig
	master     *slowMaster
	stopLeader func()
	result     chan electResult
}

type electResult struct {
	controller.ElectionResult
	err error
}

func beginSwitchover(t *testing.T) *switchoverRig {
	r := &switchoverRig{controllerRig: newControllerRig(t, 2), result: make(chan electResult, 1)}
	r.registerGroup()
	r.master = &slowMaster{brokerCalls: r.calls, test: t.Context(), queried: make(chan *protocol.Command, 4), response: make(chan protocol.Code),
		isQueried: func() bool { return r.tables.State().MasterRecord("g").IsInSwitchover() }}
	r.raft.suspects = func(*peerpb.Suspects) {} // each leader finds the switchover by its scan
	go func() {
		ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
		defer cancel()
		elected, err := r.service.Controller.Elect(ctx, "g", 2)
		r.result <- electResult{elected, err}
	}()
	r.eventually("the handover is logged", r.master.isQueried)
	r.startLeader(t)
	return r
}

// startLeader runs the elections of a new leader, and waits until it has asked the old master to step down.
func (r *switchoverRig) startLeader(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	tasks := NewLeaderTasks(LeaderConfig{Sender: clientOf(r.master), Logger: hclog.NewNullLogger()}, r.tables, r.sessions)
	go func() { defer close(done); tasks.elector.Lead(ctx, r.raft, 1) }()
	r.stopLeader = func() { cancel(); <-done }
	t.Cleanup(r.stopLeader)
	if epoch := (<-r.master.queried).ExtFields["masterEpoch"]; epoch != "2" {
		t.Errorf("the old master is told epoch %s, want 2", epoch)
	}
}

// beat sends the heartbeats of some brokers until the switchover has ended.
func (r *switchoverRig) beat(ids ...int) {
	r.eventually("the handover has ended", func() bool {
		for _, id := range ids {
			r.brokers[id-1].want(protocol.Success, protocol.BrokerHeartbeat, heartbeat(strconv.Itoa(id)))
		}
		return !r.master.isQueried()
	})
}

// TestSwitchover promises that the new master learns nothing before the old one has stepped down, and that the group gets a
// master whatever fails in between.
func TestSwitchover(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		between func(*testing.T, *switchoverRig)
		master  int64
		epoch   int32
		warns   bool
	}{
		"confirmed":                      {func(_ *testing.T, r *switchoverRig) { r.master.response <- protocol.Success }, 2, 2, false},
		"refused":                        {func(_ *testing.T, r *switchoverRig) { r.master.response <- protocol.NoPermission }, 1, 3, false},
		"paused":                         {func(_ *testing.T, r *switchoverRig) { r.beat(2) }, 2, 2, true},
		"silent, but sends heartbeats":   {func(_ *testing.T, r *switchoverRig) { r.beat(1, 2) }, 1, 3, false},
		"a slave that cannot confirm it": {func(_ *testing.T, r *switchoverRig) { r.master.firstIsSlave.Store(true) }, 2, 2, false},
		"refused, and the new master hangs": {func(_ *testing.T, r *switchoverRig) {
			r.master.secondHangs.Store(true)
			r.master.response <- protocol.NoPermission
		}, 1, 3, false},
		"new master is behind": {func(_ *testing.T, r *switchoverRig) {
			r.master.secondIsBehind.Store(true)
			r.master.response <- protocol.Success
		}, 1, 3, false},
		"old master killed after it has stepped down": {func(_ *testing.T, r *switchoverRig) {
			r.master.firstIsDead.Store(true)
			r.brokers[0].Close()
			r.master.response <- protocol.Success
			r.beat(2)
		}, 2, 2, true},
		"leader lost": {func(t *testing.T, r *switchoverRig) {
			r.raft.set(func(g *fakeRaft) { g.propose = cluster.ErrNoLeader })
			r.stopLeader()
			r.raft.set(func(g *fakeRaft) { g.propose = nil })
			r.startLeader(t)
			r.master.response <- protocol.Success
		}, 2, 2, false},
		"new master hangs": {func(_ *testing.T, r *switchoverRig) {
			r.master.secondHangs.Store(true)
			r.master.response <- protocol.Success
		}, 1, 3, false},
		"new master out of sync": {func(t *testing.T, r *switchoverRig) {
			r.brokers[0].want(protocol.Success, protocol.AlterSyncStateSet, report("1", "1"), []byte(`{"syncStateSet":[1],"syncStateSetEpoch":2}`)...)
			r.master.response <- protocol.Success
		}, 1, 3, false},
		"new master killed": {func(_ *testing.T, r *switchoverRig) {
			r.brokers[1].Close()
			r.eventually("the broker is dead", func() bool { return strings.Contains(r.shown(), `"alive":false`) })
			r.master.response <- protocol.Success
		}, 1, 3, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := beginSwitchover(t)
			polled := r.brokers[1].want(protocol.Success, protocol.GetReplicaInfo, fields{"brokerName": "g"}).ExtFields
			if polled["masterBrokerId"] != "1" || slices.Contains(r.calls.sent(), "host:2 host:2") {
				t.Errorf("the new master has learned its role early: %v, notices %v", polled, r.calls.sent())
			}
			if addr, _, _ := r.tables.State().Master("c", "g", "host:1", 1); addr != "" {
				t.Errorf("the old master would cut its log to that of %s", addr)
			}
			tc.between(t, r)
			res, state := <-r.result, r.tables.State()
			if (res.err == nil) != (tc.master == 2) || (res.Warning != "") != tc.warns {
				t.Errorf("error %v, warning %q", res.err, res.Warning)
			}
			if record := state.MasterRecord("g"); record.Master != tc.master || record.MasterEpoch != tc.epoch || record.IsInSwitchover() {
				t.Errorf("group %+v", record)
			}
			events := state.History().All()
			if why := events[len(events)-1].Why; strings.Contains(why, "may have been lost") != tc.warns || res.err != nil && !strings.Contains(res.err.Error(), why) {
				t.Errorf("the history says %q", why)
			}
			r.eventually("the master has its notice", func() bool {
				return slices.Contains(r.calls.sent(), "host:2 host:2") || tc.master == 1 && len(r.calls.sent()) > 1
			})
		})
	}
}

// TestSlaveWaitsForNewMaster promises that the old master gets the address of the new one only when that has registered as
// master. A broker can fail to become master if a slave connects earlier. If the registration does not come, the slave still
// gets the address.
func TestSlaveWaitsForNewMaster(t *testing.T) {
	t.Parallel()
	for name, registers := range map[string]bool{"master registers": true, "master is late": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := beginSwitchover(t)
			responses, began := make(chan *protocol.Command, 1), time.Now()
			go func() {
				slave := broker{cluster: "c", name: "g", addr: "host:1", id: 1, counter: 2, topics: []string{"t", "u"}}
				response, _ := r.brokers[0].InvokeSync(t.Context(), r.addr, slave.elected(2))
				responses <- response
			}()
			r.eventually("the old master is a slave", func() bool { return r.tables.State().Registered("c", "g", "host:1").ID == 1 })
			r.master.response <- protocol.Success
			<-r.result
			if registers {
				r.brokers[1].send(broker{cluster: "c", name: "g", addr: "host:2", counter: 2, topics: []string{"t", "u"}}.elected(2))
			}
			if response := <-responses; response == nil || response.ExtFields["masterAddr"] != "host:2" {
				t.Errorf("answer %+v, want the master host:2", response)
			}
			if waited := time.Since(began); (waited < 2*time.Second) != registers {
				t.Errorf("the answer came after %v", waited)
			}
		})
	}
}

// TestNewLeaderRepeatsNotices promises that brokers hear of an election whose leader has failed before it could tell them.
func TestNewLeaderRepeatsNotices(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.lead(t)
	r.eventually("the slave has a notice", func() bool { return slices.Contains(r.calls.sent(), "host:2 host:1") })
}
