package nameserver

import (
	"bytes"
	"errors"
	"strings"
	"sync"
	"testing"

	"namesrv/cluster"
	"namesrv/internal/access"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
)

// loseMajority leaves the peer alone, and returns the function that gives it a leader again.
func (r *rig) loseMajority() (regain func()) {
	r.raft.set(func(g *fakeRaft) { g.confirm, g.propose = cluster.ErrNoLeader, cluster.ErrNoLeader })
	return func() { r.raft.set(func(g *fakeRaft) { g.confirm, g.propose = nil, nil }) }
}

// withoutJournal makes a broker get the error of a change that the log has not taken.
func withoutJournal(cfg *Config) { cfg.WithoutLeader = store.ServeNothing }

// keepCopy removes dead brokers from the overlay until the test ends.
func (r *rig) keepCopy() {
	var running sync.WaitGroup
	running.Go(func() { r.service.Replayer.Run(r.t.Context()) })
	r.t.Cleanup(running.Wait)
}

// applyLog applies commands that other peers have logged.
func (r *rig) applyLog(commands ...[]byte) {
	r.raft.set(func(g *fakeRaft) {
		for _, command := range commands {
			g.index++
			if _, err := applyTo(g.tables, g.index, command); err != nil {
				r.t.Error(err)
			}
		}
	})
}

// routes reports whether the route of a topic names a broker's address. The topic must have a route.
func (c *client) routes(topic string, b broker) bool {
	c.r.t.Helper()
	return bytes.Contains(c.want(protocol.Success, protocol.GetRouteInfoByTopic, fields{"topic": topic}).Body, []byte(b.addr))
}

func movedTo(addr string, b broker) broker {
	b.addr = addr
	b.counter++
	return b
}

func otherMaster(topics ...string) broker {
	return broker{cluster: "c", name: "other", addr: "10.0.0.2:10911", counter: 1, topics: topics}
}

// TestIsolatedPeerFollowsBrokers promises that a peer that is isolated routes to moved and new brokers. The simulator tests the way back.
func TestIsolatedPeerFollowsBrokers(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c, old, added := r.dial(), master("t1", "t2"), otherMaster("t1", "new")
	moved := movedTo("10.0.0.9:10911", old)
	r.dial().register(old)
	stored := r.tables.State()
	r.loseMajority()
	for _, b := range []broker{moved, added} {
		if res := r.dial().register(b); res.Remark != remarkNotStored {
			t.Errorf("remark of the registration: %q", res.Remark)
		}
	}
	areFollowed := func() bool { return c.routes("t1", moved) && !c.routes("t1", old) && c.routes("new", added) }
	if !areFollowed() {
		t.Error("the routes do not follow the brokers")
	}
	if res := c.call(protocol.GetAllTopicList, nil); !bytes.Contains(res.Body, []byte(`"new"`)) || res.Remark != remarkStale {
		t.Errorf("list of topics: %s, with the remark %q", res.Body, res.Remark)
	}
	if _, err := r.service.ForgetLostTopics(t.Context(), old.name); !errors.Is(err, cluster.ErrNoLeader) {
		t.Errorf("forgetting lost topics: %v", err)
	}
	if got := strings.Join(r.tables.Overlay.Differences(), ","); got != "b,other" || r.tables.State() != stored {
		t.Errorf("the copy differs in %q; stored tables unchanged: %v", got, r.tables.State() == stored)
	}
}

// TestOnlyHeardBrokersLeaveTheCopy promises that a broker stays if it may register at other peers, and that a topic without
// brokers keeps its last known route.
func TestOnlyHeardBrokersLeaveTheCopy(t *testing.T) {
	t.Parallel()
	elsewhere, unseen := newRig(t), otherMaster("t1", "t3")
	elsewhere.dial().register(unseen)
	r := newRig(t)
	r.applyLog(elsewhere.raft.logged...)
	c, conn, seen := r.dial(), r.dial(), master("t1", "t2")
	conn.register(seen)
	r.loseMajority()
	r.keepCopy()
	conn.Close()
	r.eventually("the dead broker is gone", func() bool { return !c.routes("t1", seen) })
	if !c.routes("t1", unseen) || !c.routes("t2", seen) {
		t.Errorf("unheard broker routed: %v; last known route kept: %v", c.routes("t1", unseen), c.routes("t2", seen))
	}
	c.want(protocol.SystemError, protocol.GetRouteInfoByTopic, fields{"topic": "unknown"})
}

// TestCopyCreatesNoSecondMaster promises that the higher state version wins in the overlay, and that brokers never learn the
// members of their group from it.
func TestCopyCreatesNoSecondMaster(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c, old := r.dial(), master("t1", protocol.SyncTopicPrefix+"b")
	old.epoch = 1
	elected := movedTo("10.0.0.9:10911", old)
	elected.epoch = 2
	r.dial().register(old)
	r.loseMajority()
	r.dial().register(elected)
	r.dial().register(old)
	if !c.routes("t1", elected) || c.routes("t1", old) {
		t.Error("the route does not name the elected master alone")
	}
	for code, ext := range map[protocol.Code]fields{
		protocol.GetBrokerMemberGroup: {"clusterName": "c", "brokerName": "b"},
		protocol.GetRouteInfoByTopic:  {"topic": protocol.SyncTopicPrefix + "b"},
	} {
		if res := c.want(protocol.Success, code, ext); !bytes.Contains(res.Body, []byte(old.addr)) {
			t.Errorf("request %d was not answered from the stored tables: %s", code, res.Body)
		}
	}
}

// TestCopyHasTheStoredDrains promises that the overlay does not hide a drain that this peer has stored since the overlay began.
func TestCopyHasTheStoredDrains(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.dial()
	c.register(master("t1", "t2"))
	regain := r.loseMajority()
	c.register(otherMaster("t1", "t3"))
	regain()
	if _, err := r.service.Drain(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	route := c.want(protocol.Success, protocol.GetRouteInfoByTopic, fields{"topic": "t2"}).Body
	if differences := r.tables.Overlay.Differences(); !bytes.Contains(route, []byte(`"perm":4`)) || len(differences) != 1 {
		t.Errorf("route %s; the copy differs in %q", route, differences)
	}
}

// TestCopyRefusesADeposedMaster lets a peer lose its majority after an election, before the new master has registered.
func TestCopyRefusesADeposedMaster(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	r.registerGroup()
	r.lead(t)
	r.brokers[0].Close()
	r.awaitMaster("2", "host:2")
	r.loseMajority()
	c, deposed := r.dial(), broker{cluster: "c", name: "g", addr: "host:1", counter: 2, topics: []string{"t", "u"}}
	c.send(deposed.elected(1))
	if route := c.want(protocol.Success, protocol.GetRouteInfoByTopic, fields{"topic": "t"}).Body; !bytes.Contains(route, []byte(`:"host:2"`)) {
		t.Errorf("route: %s", route)
	}
}

// TestCopyObeysThePolicy promises that a caller whom the last known policy refuses changes nothing.
func TestCopyObeysThePolicy(t *testing.T) {
	t.Parallel()
	var r *rig
	r = newRig(t, func(c *Config) {
		c.Guard = access.NewGuard(access.Config{Policy: func() string { return r.tables.State().AccessPolicy() }})
	})
	b := master("t1", "t2")
	r.dial().register(b)
	if err := r.service.SetPolicy(t.Context(), "allow: [{role: read}, {role: broker, from: 127.0.0.1/32}]", ""); err != nil {
		t.Fatal(err)
	}
	r.loseMajority()
	stranger := r.dialFrom("127.0.0.2")
	for _, code := range []protocol.Code{protocol.RegisterBroker, protocol.UnregisterBroker, protocol.RegisterTopicInNamesrv} {
		if res := stranger.send(requestFor(code, b)); res.Code != protocol.NoPermission || r.tables.Overlay.IsInUse() {
			t.Errorf("request %d: %d %q, and the copy differs in %q", code, res.Code, res.Remark, r.tables.Overlay.Differences())
		}
	}
	r.dial().register(otherMaster("t1", "t3"))
}

func TestFullCopyRefusesTopics(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	if err := r.service.SetSettings(t.Context(), map[string]string{"maxTableBytes": "1048576"}); err != nil {
		t.Fatal(err)
	}
	r.loseMajority()
	c := r.dial()
	c.register(master("t1", "t2"))
	before := r.tables.Overlay.State()
	res := c.send(otherMaster(manyTopics(20_000)...).request())
	if res.Code == protocol.Success || !strings.Contains(res.Remark, "maxTableBytes") || r.tables.Overlay.State() != before {
		t.Errorf("answered with %d %q; copy unchanged: %v", res.Code, res.Remark, r.tables.Overlay.State() == before)
	}
}
