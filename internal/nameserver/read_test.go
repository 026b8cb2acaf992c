package nameserver

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
)

// noLeader makes all requests to the fake cluster fail for lack of a leader.
func noLeader(g *fakeRaft) { g.confirm, g.propose = cluster.ErrNoLeader, cluster.ErrNoLeader }

func TestAbsenceIsOnlyClaimedWhenItIsCertain(t *testing.T) {
	t.Parallel()
	for _, local := range []bool{false, true} {
		r := newRig(t, func(c *Config) { c.LocalReads = local })
		c := r.dial()
		c.register(master("t1", "t2"))
		c.want(protocol.TopicNotExist, protocol.GetRouteInfoByTopic, fields{"topic": "none"})
		c.want(protocol.QueryNotFound, protocol.GetKVConfig, fields{"namespace": "n", "key": "k"})
		c.want(protocol.QueryNotFound, protocol.GetKVListByNamespace, fields{"namespace": "n"})
		r.raft.set(noLeader)
		c.want(protocol.SystemError, protocol.GetRouteInfoByTopic, fields{"topic": "none"})
		c.want(protocol.SystemError, protocol.GetKVConfig, fields{"namespace": "n", "key": "k"})
		c.want(protocol.SystemError, protocol.GetKVListByNamespace, fields{"namespace": "n"})
		c.want(protocol.Success, protocol.GetRouteInfoByTopic, fields{"topic": "t1"}) // routes of known topics are answered without a leader
		c.want(protocol.Success, protocol.GetBrokerMemberGroup, fields{"clusterName": "c", "brokerName": "b"})
	}
}

func TestBrokerThatAsksForItsGroupIsLeftWaiting(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.raft.set(noLeader)
	for code, ext := range map[protocol.Code]fields{
		protocol.GetBrokerMemberGroup: {"clusterName": "c", "brokerName": "b"},
		protocol.GetRouteInfoByTopic:  {"topic": protocol.SyncTopicPrefix + "b"},
	} {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		res, err := r.dial().InvokeSync(ctx, r.addr, &protocol.Command{Code: code, ExtFields: ext, Version: protocol.Version})
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("code %d was answered: %+v, %v", code, res, err)
		}
	}
}

func TestNothingIsServedBeforeTheFirstConfirmation(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.dial()
	c.register(master("t1", "t2"))
	r.raft.set(func(g *fakeRaft) { g.confirmed = false; noLeader(g) })
	c.want(protocol.SystemError, protocol.GetRouteInfoByTopic, fields{"topic": "t1"})
	if res := c.send(master("t1", "t2").request()); res.Code != protocol.SystemError || res.Remark != reply.RemarkNoLeader {
		t.Errorf("unchanged registration: %d %q", res.Code, res.Remark)
	}
}

// TestRestoredTablesAreServedOnlyWithoutALeader promises that a restarted peer answers from its disk while there is no
// leader, but not while it catches up with one, even with local reads.
func TestRestoredTablesAreServedOnlyWithoutALeader(t *testing.T) {
	t.Parallel()
	for _, local := range []bool{false, true} {
		r := newRig(t, func(c *Config) { c.LocalReads = local })
		c := r.dial()
		c.register(master("t1", "t2"))
		r.raft.set(func(g *fakeRaft) { g.confirmed, g.restored, g.confirm = false, true, context.DeadlineExceeded })
		c.want(protocol.SystemError, protocol.GetRouteInfoByTopic, fields{"topic": "t1"})
		r.raft.set(noLeader)
		c.want(protocol.Success, protocol.GetRouteInfoByTopic, fields{"topic": "t1"})
		c.want(protocol.SystemError, protocol.GetRouteInfoByTopic, fields{"topic": "none"})
		c.register(master("t1", "t2"))
	}
}

func TestAnswerNothingWithoutLeader(t *testing.T) {
	t.Parallel()
	r := newRig(t, func(c *Config) { c.WithoutLeader = store.ServeNothing })
	c := r.dial()
	c.register(master("t1", "t2"))
	r.raft.set(noLeader)
	c.want(protocol.SystemError, protocol.GetRouteInfoByTopic, fields{"topic": "t1"})
	c.want(protocol.SystemError, protocol.GetBrokerClusterInfo, nil)
}

func TestRouteIsBuiltAgainWhenWhatItShowsChanged(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.dial()
	b := master("t1", "t2")
	route := func() string {
		return string(c.want(protocol.Success, protocol.GetRouteInfoByTopic, fields{"topic": "t1"}).Body)
	}
	c.register(b)
	first := route()
	other := broker{cluster: "c", name: "other", addr: "10.0.0.9:10911", counter: 1, topics: []string{"x", "y"}}
	c.register(other)
	if got := route(); got != first {
		t.Errorf("an unrelated broker changed the route: %s", got)
	}
	steps := []struct {
		what string
		do   func()
		want string
	}{
		{"a slave", func() { s := b; s.id, s.addr = 1, "10.0.0.2:10911"; c.register(s) }, "10.0.0.2:10911"},
		{"another broker of the topic", func() { other.counter, other.topics = 2, []string{"t1", "x", "y"}; c.register(other) }, `"other"`},
		{"permission", func() { c.want(0, protocol.WipeWritePermOfBroker, fields{"brokerName": "b"}) }, `"perm":4`},
		{"order configuration", func() {
			r.enableOrders()
			c.want(0, protocol.PutKVConfig, fields{"namespace": fsm.OrderNamespace, "key": "t1", "value": "b:8"})
		}, `"orderTopicConf":"b:8"`},
		{"another order", func() {
			c.want(0, protocol.PutKVConfig, fields{"namespace": fsm.OrderNamespace, "key": "t1", "value": "b:4"})
		}, `"orderTopicConf":"b:4"`},
	}
	for _, s := range steps {
		s.do()
		if got := route(); !strings.Contains(got, s.want) {
			t.Errorf("after %s the route is %s", s.what, got)
		}
	}
}

func TestConfig(t *testing.T) {
	saved := make(map[string]string)
	r := newRig(t, func(c *Config) {
		c.SaveSettings = func(changes map[string]string) (func() error, error) { maps.Copy(saved, changes); return nil, nil }
	})
	c := r.dial()
	tests := []struct {
		name, body string
		want       protocol.Code
		shows      string // line that GET_NAMESRV_CONFIG must return after the change
	}{
		{"cluster-wide", "enableTopicList=false", protocol.Success, "enableTopicList=false\n"},
		{"own", "waitSecondsForService=7", protocol.Success, "waitSecondsForService=7\n"},
		{"unknown", "noSuchKey=1", protocol.Success, "waitSecondsForService=7\n"},
		{"no number", "waitSecondsForService=x", protocol.Success, "waitSecondsForService=7\n"},
		{"out of range", "scanNotActiveBrokerInterval=-1", protocol.SystemError, "scanNotActiveBrokerInterval=5000\n"},
		{"black list", "enableTopicList=true\nkvConfigPath=/x", protocol.NoPermission, "enableTopicList=false\n"},
		{"out of range beside a good one", "enableTopicList=true\nwaitSecondsForService=86400", protocol.SystemError, "enableTopicList=false\n"},
		{"an address that the next start would listen on", "bindAddress=192.0.2.1", protocol.NoPermission, "bindAddress=0.0.0.0\n"},
		{"a port", "listenPort=1", protocol.NoPermission, "listenPort=9876\n"},
		{"an idle timeout that cuts off brokers", "serverChannelMaxIdleTimeSeconds=89", protocol.SystemError, "serverChannelMaxIdleTimeSeconds=120\n"},
		{"a text that makes the file too large to be read", "productEnvName=" + strings.Repeat("x", 1<<20), protocol.SystemError, "productEnvName=center\n"},
		{"ordered topics", "orderMessageEnable=true", protocol.Success, "orderMessageEnable=true\n"},
		{"membership", "join=a:1", protocol.NoPermission, "enableTopicList=false\n"},
		{"no properties", `a=\uZZZZ`, protocol.SystemError, "enableTopicList=false\n"},
		{"empty", "", protocol.Success, "enableTopicList=false\n"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c.want(tt.want, protocol.UpdateNamesrvConfig, nil, []byte(tt.body)...)
			if shown := string(c.want(0, protocol.GetNamesrvConfig, nil).Body); !strings.Contains(shown, tt.shows) {
				t.Errorf("shows no %q", tt.shows)
			}
		})
	}
	if diff := cmp.Diff(map[string]string{"waitSecondsForService": "7"}, saved); diff != "" { // enableTopicList is not saved, because it applies to the whole cluster
		t.Errorf("saved (-want +got):\n%s", diff)
	}
	c.want(protocol.SystemError, protocol.GetTopicsByCluster, fields{"cluster": "c"}) // refused, because enableTopicList is now false
}

func TestWaitForService(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.dial()
	c.register(master("t1", "t2"))
	c.want(0, protocol.UpdateNamesrvConfig, nil, []byte("needWaitForService=true")...)
	if res := c.want(protocol.SystemError, protocol.GetRouteInfoByTopic, fields{"topic": "none"}); res.Remark != reply.RemarkNotReady {
		t.Errorf("remark %q", res.Remark)
	}
	c.want(0, protocol.GetRouteInfoByTopic, fields{"topic": "t1"}) // needWaitForService must not hide a known route
	c.want(0, protocol.GetBrokerClusterInfo, nil)                  // needWaitForService affects only route queries
	c.want(0, protocol.UpdateNamesrvConfig, nil, []byte("waitSecondsForService=0")...)
	c.want(protocol.TopicNotExist, protocol.GetRouteInfoByTopic, fields{"topic": "none"})
}

func TestHeartbeatOfAnUnknownBrokerHasNoEffect(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.dial()
	c.want(0, protocol.BrokerHeartbeat, fields{"clusterName": "c", "brokerName": "b", "brokerAddr": "1.1.1.1:1"})
	if r.sessions.brokers.Len() != 0 {
		t.Errorf("remembered: %d brokers", r.sessions.brokers.Len())
	}
	res := c.want(0, protocol.QueryDataVersion, fields{"clusterName": "c", "brokerName": "b", "brokerAddr": "1.1.1.1:1"})
	if res.ExtFields["changed"] != "true" || res.Body != nil {
		t.Errorf("%v %s", res.ExtFields, res.Body)
	}
}

// TestVersionOfBrokerThatRegisteredElsewhere covers a registration at another peer that this one has not applied yet.
// The response has that version, but still asks for the table, which this connection has not carried.
func TestVersionOfBrokerThatRegisteredElsewhere(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.raft.set(func(g *fakeRaft) {
		g.reading = func() {
			g.reading = nil
			if _, err := applyTo(r.tables, 1, fsm.RegisterBroker(&fsm.Registration{Broker: "b", Addr: "127.0.0.1:1", Cluster: "c"}).Encode(fsm.Level)); err != nil {
				t.Error(err)
			}
		}
	})
	queried := fields{"clusterName": "c", "brokerName": "b", "brokerAddr": "127.0.0.1:1"}
	res := r.dial().want(0, protocol.QueryDataVersion, queried, []byte(`{"counter":0,"stateVersion":0,"timestamp":0}`)...)
	if res.ExtFields["changed"] != "true" || res.Body == nil || len(r.raft.seen) != 1 {
		t.Errorf("%v, deadlines extended: %q", res.ExtFields, r.raft.seen)
	}
}

func TestIdleTimeIsLiveForNewConnections(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.dial()
	if got := r.service.IdleTimeout(); got != 120*time.Second {
		t.Errorf("%v at the start", got)
	}
	c.want(0, protocol.UpdateNamesrvConfig, nil, []byte("serverChannelMaxIdleTimeSeconds=100")...)
	if got := r.service.IdleTimeout(); got != 100*time.Second {
		t.Errorf("%v after the change", got)
	}
}

// TestWhatALeaseAnswers checks that KV reads, group membership and --on-no-leader refuse do not depend on a clock.
func TestWhatALeaseAnswers(t *testing.T) {
	t.Parallel()
	for mode, known := range map[store.LeaderlessReads]protocol.Code{store.ServeRoutes: protocol.Success, store.ServeNothing: protocol.SystemError} {
		r := newRig(t, func(c *Config) { c.WithoutLeader = mode })
		c := r.dial()
		c.register(master("t1", protocol.SyncTopicPrefix+"b"))
		c.want(protocol.Success, protocol.PutKVConfig, fields{"namespace": "n", "key": "k", "value": "v"})
		r.raft.set(func(g *fakeRaft) { g.leased, g.confirm = true, context.DeadlineExceeded })
		c.want(known, protocol.GetRouteInfoByTopic, fields{"topic": "t1"})
		missing := protocol.TopicNotExist
		if mode == store.ServeNothing {
			missing = protocol.SystemError
		}
		c.want(missing, protocol.GetRouteInfoByTopic, fields{"topic": "none"})
		c.want(known, protocol.GetBrokerClusterInfo, nil)
		c.want(protocol.SystemError, protocol.GetKVConfig, fields{"namespace": "n", "key": "k"})
		group := fields{"topic": protocol.SyncTopicPrefix + "b", "clusterName": "c", "brokerName": "b"}
		for _, code := range []protocol.Code{protocol.GetRouteInfoByTopic, protocol.GetBrokerMemberGroup} {
			ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			res, err := c.InvokeSync(ctx, r.addr, &protocol.Command{Code: code, ExtFields: group})
			if err == nil && res.Code == protocol.Success {
				t.Errorf("request %v tells a broker its group under a lease", code)
			}
			cancel()
		}
	}
}
