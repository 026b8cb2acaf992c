package nameserver

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/views"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

const onlyAdmins = "allow: [{role: admin, key: ops}]"

// TestStalePeerLetsNoReadIn promises that a read is checked against the policy that arrives while it waits.
func TestStalePeerLetsNoReadIn(t *testing.T) {
	t.Parallel()
	peers := map[string]struct{ wasCurrent, localReads bool }{"new": {}, "new with local reads": {localReads: true}, "lagging": {wasCurrent: true}}
	for name, peer := range peers {
		for _, code := range []protocol.Code{protocol.GetRouteInfoByTopic, protocol.GetKVConfig, protocol.GetKVListByNamespace,
			protocol.GetBrokerClusterInfo, protocol.GetBrokerMemberGroup, protocol.GetAllTopicList, protocol.GetNamesrvConfig} {
			t.Run(fmt.Sprint(name, " ", code), func(t *testing.T) {
				r := newRig(t, func(cfg *Config) { cfg.LocalReads = peer.localReads })
				c := r.dial()
				c.register(master("t1", "t2"))
				c.want(protocol.Success, protocol.PutKVConfig, fields{"namespace": "n", "key": "k", "value": "v"})
				r.raft.set(func(g *fakeRaft) {
					g.confirmed, g.reading = peer.wasCurrent, func() {
						g.index++
						_, _ = applyTo(g.tables, g.index, fsm.SetPolicy(onlyAdmins, "").Encode(fsm.Level))
					}
				})
				c.want(protocol.NoPermission, code, fields{"namespace": "n", "key": "k", "topic": "t1", "clusterName": "c", "brokerName": "b"})
			})
		}
	}
}

// TestInlineResponseNeedsTheSamePolicy covers a policy that arrives between the check of a read and its response.
func TestInlineResponseNeedsTheSamePolicy(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.dial().register(master("t1", "t2"))
	inline := r.service.guardedInline(anyReader, func(c *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
		if err := r.service.SetPolicy(t.Context(), onlyAdmins, ""); err != nil {
			t.Error(err)
		}
		return r.service.getKVInline(c, req)
	})
	if res, done := inline(r.newest.Load(), &protocol.Command{Code: protocol.GetKVConfig}); done {
		t.Errorf("answered with code %d", res.Code)
	}
}

// dieDuring sends a request, and closes the connection while the request waits for a read index. The request continues
// after the last event of the connection. dieDuring returns when its handler has ended.
func (c *client) dieDuring(t *testing.T, req *protocol.Command) {
	t.Helper()
	r := c.r
	conns, entered, goOn := r.server.Conns(), make(chan struct{}), make(chan struct{})
	release := sync.OnceFunc(func() { close(goOn) })
	defer release()
	r.raft.set(func(g *fakeRaft) { g.reading = sync.OnceFunc(func() { close(entered); <-goOn }) })
	go func() { _, _ = c.InvokeSync(context.Background(), r.addr, req) }()
	<-entered
	c.Close()
	awaitCall(t, "(*dispatcher).awaitAll")
	release()
	r.eventually("the end of the handler", func() bool { return r.server.Conns() < conns })
}

// TestClosedConnectionStaysClosed covers a broker that dies while its QUERY_DATA_VERSION waits.
func TestClosedConnectionStaysClosed(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	c := r.dial()
	c.register(b)
	c.dieDuring(t, &protocol.Command{Code: protocol.QueryDataVersion, ExtFields: b.unregister(), Version: protocol.Version})
	if r.isConnected(b) {
		t.Error("the broker counts as connected")
	}
}

// TestDeadMasterStaysDead promises that a master that dies while its request waits counts as dead after three seconds, and
// not only after its timeout.
func TestDeadMasterStaysDead(t *testing.T) {
	r := newControllerRig(t, 2)
	beat := heartbeat("1")
	beat["heartbeatTimeoutMills"] = "600000" // longer than eventually waits
	r.brokers[0].want(protocol.Success, protocol.BrokerHeartbeat, beat)
	r.brokers[0].dieDuring(t, &protocol.Command{Code: protocol.AlterSyncStateSet, Version: protocol.Version,
		ExtFields: fields{"brokerName": "g", "masterBrokerId": "1", "masterEpoch": "1"}, Body: []byte(`{"syncStateSet":[1],"syncStateSetEpoch":2}`)})
	r.eventually("the master counts as dead", func() bool {
		for _, m := range r.sessions.heartbeats.Respond(&peerpb.GroupQuery{Brokers: []string{"g"}}).Groups[0].Members {
			if m.Id == 1 {
				return !m.Alive
			}
		}
		return false
	})
}

// TestSystemTopicsRunOutOfTime promises that a list that has waited too long for other large responses is not called too large.
func TestSystemTopicsRunOutOfTime(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.dial()
	for i := range store.LargeResponse/reply.MaxName + 1 {
		c.register(broker{cluster: "c", name: fmt.Sprint("b", i), addr: fmt.Sprint("10.0.0.1:", i+1)})
	}
	release, err := r.service.AwaitLargeResponse(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if res := r.service.systemTopics(ctx, r.newest.Load(), nil); !strings.Contains(res.Remark, reply.ErrBusy.Error()) {
		t.Errorf("code %d %q", res.Code, res.Remark)
	}
}

func TestListOfARemovedViewIsFreed(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.dialFrom("127.0.0.2")
	for _, from := range []string{"127.0.0.2/32", ""} {
		r.setView(views.From, from)
		c.want(protocol.Success, protocol.GetBrokerClusterInfo, nil)
		if _, isCached := r.service.lists.Load("outside"); isCached != (from != "") {
			t.Errorf("view from %q: its list is cached: %v", from, isCached)
		}
	}
}
