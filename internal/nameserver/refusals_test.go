package nameserver

import (
	"context"
	"errors"
	"testing"
	"time"

	"namesrv/internal/nameserver/reply"
	"namesrv/internal/util/pauseclock"
	"namesrv/remoting/protocol"
)

// TestBrokersGetNoErrorThatTheyTakeForAFact checks the three requests for which a broker misreads an error code, in each
// way in which a peer can refuse them.
func TestBrokersGetNoErrorThatTheyTakeForAFact(t *testing.T) {
	t.Parallel()
	queried := fields{"clusterName": "c", "brokerName": "b", "brokerAddr": "127.0.0.1:1", "topic": protocol.SyncTopicPrefix + "b"}
	const version, group, route = protocol.QueryDataVersion, protocol.GetBrokerMemberGroup, protocol.GetRouteInfoByTopic
	tests := map[string]struct {
		codes []protocol.Code
		cause func(*rig)
	}{
		"no leader":   {[]protocol.Code{version, group, route}, func(r *rig) { r.raft.set(noLeader) }},
		"slow leader": {[]protocol.Code{version, group, route}, func(r *rig) { r.raft.set(func(g *fakeRaft) { g.confirm = context.DeadlineExceeded }) }},
		"full queues": {[]protocol.Code{version, group, route}, fillQueues},
		"panic": {[]protocol.Code{version, group}, func(r *rig) {
			r.raft.set(func(g *fakeRaft) { g.reading = func() { panic("a mistake") } })
		}},
		"pause": {[]protocol.Code{version, group}, func(r *rig) {
			paused := pauseclock.NewClock() // a clock that does not run looks like a pause of the process
			<-time.After(reply.RequestLimit + time.Second)
			r.raft.set(func(*fakeRaft) { r.service.admission.Clock = paused })
		}},
		"needWaitForService": {[]protocol.Code{route}, func(r *rig) {
			r.dial().want(0, protocol.UpdateNamesrvConfig, nil, []byte("needWaitForService=true")...)
		}},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			tt.cause(r)
			for _, code := range tt.codes {
				if code == version {
					if res := r.dial().call(code, queried); res.Code != protocol.Success || res.ExtFields["changed"] != "true" {
						t.Errorf("request %d: %d %q %v, want changed=true", code, res.Code, res.Remark, res.ExtFields)
					}
					continue
				}
				ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
				res, err := r.dial().InvokeSync(ctx, r.addr, &protocol.Command{Code: code, ExtFields: queried, Version: protocol.Version})
				cancel()
				if !errors.Is(err, context.DeadlineExceeded) && (err != nil || res.Code != protocol.Success) {
					t.Errorf("request %d: %+v, %v; want success or no answer", code, res, err)
				}
			}
		})
	}
}

// fillQueues serves the name server on another port, with pools that refuse every request.
func fillQueues(r *rig) {
	r.raft.set(noLeader) // with a leader, route queries need no pool
	r.server.Close()     // a closed pool refuses requests like a full one
	r.serveWith(r.t, r.pools)
}
