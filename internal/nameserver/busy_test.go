package nameserver

import (
	"strings"
	"testing"
	"time"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/remoting/protocol"
)

// TestBusyServerHearsBrokers promises that a request of a broker counts as a sign of life as soon as it arrives, even
// if all goroutines that handle requests are busy. In this case, the heartbeats of brokers must also be answered.
func TestBusyServerHearsBrokers(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	b, c := master("t1", "t2"), r.dial()
	c.register(b)
	r.raft.mu.Lock() // all changes of the name server wait until this mutex is unlocked
	defer r.raft.mu.Unlock()
	send := func(c *client, req *protocol.Command) {
		req.Version = protocol.Version
		if err := c.InvokeOneway(t.Context(), r.addr, req); err != nil {
			t.Fatal(err)
		}
	}
	for range 70 { // more than the pool has workers; each connection runs one change at a time
		send(r.dial(), &protocol.Command{Code: protocol.PutKVConfig, ExtFields: fields{"namespace": "n", "key": "k", "value": "v"}})
	}
	r.eventually("all workers are busy", func() bool { return r.pools.Default.Queued() > 0 })
	silence := func() time.Duration {
		return peerrpc.FromMillis(r.sessions.brokers.RespondToQuery(&peerpb.LivenessQuery{Brokers: []string{b.key()}}).Brokers[0].RequestAgoMillis)
	}
	for _, req := range []*protocol.Command{{Code: protocol.BrokerHeartbeat}, {Code: protocol.QueryDataVersion}, b.request()} {
		r.eventually("the broker is silent", func() bool { return silence() > 100*time.Millisecond })
		sent := time.Now()
		if req.ExtFields == nil {
			req.ExtFields = b.unregister()
		}
		send(c, req)
		for end := time.Now().Add(5 * time.Second); silence() > time.Since(sent); time.Sleep(time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("%s is no sign of life", req.Code)
			}
		}
	}
	c.want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
}

// TestLongNames promises that a request with a very long name reaches neither the leader nor the Raft log, and that no
// answer repeats the name.
func TestLongNames(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	long := strings.Repeat("x", 100_000)
	names := fields{"brokerName": long, "brokerAddr": long, "clusterName": long, "brokerId": "0", "topic": long, "namespace": long, "key": long}
	for code, want := range map[protocol.Code]protocol.Code{
		protocol.RegisterBroker: protocol.SystemError, protocol.UnregisterBroker: protocol.SystemError,
		protocol.QueryDataVersion: protocol.SystemError, protocol.BrokerHeartbeat: protocol.SystemError,
		protocol.WipeWritePermOfBroker: protocol.SystemError, protocol.AddWritePermOfBroker: protocol.SystemError,
		protocol.GetBrokerMemberGroup: protocol.SystemError, protocol.RegisterTopicInNamesrv: protocol.SystemError,
		protocol.GetRouteInfoByTopic: protocol.TopicNotExist, protocol.GetKVConfig: protocol.QueryNotFound,
		protocol.GetKVListByNamespace: protocol.QueryNotFound, protocol.DeleteTopicInNamesrv: protocol.Success,
	} {
		res := c.want(want, code, names)
		if len(res.Remark)+len(res.Body) > 1000 {
			t.Errorf("%s: an answer of %d bytes", code, len(res.Remark)+len(res.Body))
		}
	}
	r.raft.set(func(g *fakeRaft) {
		if len(g.seen) > 0 || len(g.logged) > 0 {
			t.Errorf("%d names were sent to the leader, and %d changes", len(g.seen), len(g.logged))
		}
	})
	c.want(protocol.SystemError, protocol.QueryDataVersion, master().unregister(), []byte(long)...)
}
