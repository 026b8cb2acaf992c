package brokerauth

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/internal/access"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

const (
	addr      = "broker:1"
	wrongKey  = "check signature failed."
	oldACL    = "org.apache.rocketmq.acl.common.AclException: No acl config for peers"
	noRight   = "User:peers has no permission to access Cluster:c"
	notice    = protocol.NotifyBrokerRoleChanged
	probeCode = protocol.GetBrokerEpochCache
)

// rig is a Client whose connections all lead to one simulated broker. This broker is not in controller mode.
type rig struct {
	*Client
	state    *fsm.State
	remark   atomic.Value // why the broker refuses requests; "" if it accepts them
	requests atomic.Int32
}

func newRig(t *testing.T) *rig {
	r := &rig{}
	r.remark.Store("")
	r.state, _ = fsm.New().State().Register(&fsm.Registration{Cluster: "c", Broker: "b", Addr: addr}, 1)
	client := remoting.NewClient(remoting.ClientConfig{Dial: func(context.Context, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go r.serve(theirs)
		return ours, nil
	}})
	t.Cleanup(client.Close)
	r.Client = New(Config{Remoting: client, Key: "peers", Keys: func() access.Keys { return access.Keys{"peers": "secret"} },
		State: func() *fsm.State { return r.state }})
	return r
}

func (r *rig) serve(nc net.Conn) {
	for request, err := rocketmq.ReadFrame(nc); err == nil; request, err = rocketmq.ReadFrame(nc) {
		r.requests.Add(1)
		response := rocketmq.Frame{Language: "JAVA", Opaque: request.Opaque, Flag: 1, Remark: r.remark.Load().(string)}
		if response.Remark == oldACL {
			response.Code = int(protocol.SystemError)
		} else if response.Remark != "" {
			response.Code = rocketmq.NoPermission
		}
		_, _ = nc.Write(response.Encode()) // the next read fails, too
	}
}

func (r *rig) send(t *testing.T, to string, code protocol.Code, remark string) {
	t.Helper()
	r.remark.Store(remark)
	cmd := &protocol.Command{Code: code, ExtFields: map[string]string{"a": "b"}}
	if _, err := r.InvokeSync(t.Context(), to, cmd); err != nil || len(cmd.ExtFields) != 1 {
		t.Fatalf("error %v; the fields of the caller are now %v", err, cmd.ExtFields)
	}
}

func TestOnlyTheSameRequestDisprovesAMissingRight(t *testing.T) {
	r := newRig(t)
	for i, step := range []struct {
		code     protocol.Code
		remark   string
		refusals int
	}{
		{protocol.GetBrokerConfig, wrongKey, 0},
		{notice, wrongKey, 1}, {probeCode, "", 0},
		{notice, noRight, 1}, {probeCode, "", 1}, {notice, "", 0},
	} {
		if r.send(t, addr, step.code, step.remark); len(r.Refusals()) != step.refusals {
			t.Errorf("after step %d: %+v", i, r.Refusals())
		}
	}
}

func TestRefusalsAreLimitedAndForgotten(t *testing.T) {
	r := newRig(t)
	r.send(t, addr, notice, noRight+strings.Repeat("x", 1000))
	for i := range maxRefusals {
		r.send(t, strings.Repeat("unregistered", i+1)+":1", notice, wrongKey)
	}
	if all := r.Refusals(); len(all) != maxRefusals || len(all[0].Remark) != maxRemark {
		t.Errorf("%d refusals, the first: %+v", len(all), all[0])
	}
	for want, after := range []time.Duration{1: 0, 0: 2 * rightMemory} {
		r.refusals = map[string]refusal{"unregistered:1": {}}
		r.send(t, addr, notice, noRight)
		if r.probeAll(t.Context(), map[string]*keyCheck{}, time.Now().Add(after)); len(r.Refusals()) != want {
			t.Errorf("after %v: %+v", after, r.Refusals())
		}
	}
}

func TestRefusingBrokerIsAskedEachMinuteUntilItAccepts(t *testing.T) {
	r := newRig(t)
	probes, start := map[string]*keyCheck{}, time.Now()
	check := func(after time.Duration, requests int32, refusals int) {
		t.Helper()
		if r.probeAll(t.Context(), probes, start.Add(after)); r.requests.Swap(0) != requests || len(r.Refusals()) != refusals {
			t.Errorf("after %v: want %d requests and %d refusals, have %+v", after, requests, refusals, r.Refusals())
		}
	}
	check(0, 0, 0)
	r.send(t, addr, notice, wrongKey)
	check(0, 2, 1)
	check(probeRetry/2, 0, 1)
	r.remark.Store("")
	check(probeRetry, 1, 0)
	check(time.Hour, 0, 0)
}

func TestBrokerWithOldACLIsNotAskedAgain(t *testing.T) {
	r := newRig(t)
	r.send(t, addr, protocol.UpdateAndCreateTopic, oldACL)
	r.probeAll(t.Context(), map[string]*keyCheck{}, time.Now().Add(probeRetry))
	if r.requests.Load() != 1 || len(r.Refusals()) != 1 {
		t.Errorf("%d requests and the refusals %+v, want one of each", r.requests.Load(), r.Refusals())
	}
}
