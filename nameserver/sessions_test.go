package nameserver

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster"
	"namesrv/cluster/liveness"
	"namesrv/fsm"
	"namesrv/nameserver/peerpb"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// isConnected returns what this peer answers when the leader asks whether a broker is connected.
func (r *rig) isConnected(b broker) bool {
	return r.sessions.answerQuestion(&peerpb.Question{Brokers: []string{b.key()}}).Brokers[0].Connected
}

// awaitConns waits until this peer knows the given number of open connections of a broker.
func (r *rig) awaitConns(b broker, want int) {
	r.t.Helper()
	for end := time.Now().Add(10 * time.Second); len(r.sessions.otherClients(b.key(), 0)) != want; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			r.t.Fatalf("%d connections are known, want %d", len(r.sessions.otherClients(b.key(), 0)), want)
		}
	}
}

// TestOnlyTheBrokerEndsItsConnection promises that the leader learns of a disconnected broker only if the broker has closed its
// last connection itself. If this server closed the connection, the broker keeps its full timeout.
func TestOnlyTheBrokerEndsItsConnection(t *testing.T) {
	b := master("t1", "t2")
	for _, tc := range []struct {
		kind    remoting.EventKind
		leaving bool // the server has asked its clients to go away
		gone    bool
	}{
		{remoting.Closed, false, true},
		{remoting.Closed, true, false},
		{remoting.Abandoned, false, false},
		{remoting.Errored, false, false},
		{remoting.Idle, false, false},
		{remoting.Stopped, false, false},
	} {
		r := newRig(t)
		r.dial().register(b)
		if tc.leaving {
			r.service.Leave()
		}
		r.service.OnEvent(tc.kind, r.newest.Load())
		if gone := len(r.sessions.recentlyGone()) == 1; gone != tc.gone || r.isConnected(b) {
			t.Errorf("kind %d, leaving %v: gone %v, connected %v; want %v, false", tc.kind, tc.leaving, gone, r.isConnected(b), tc.gone)
		}
	}
}

// TestNewestOfSeveralConnectionsEnds promises that a broker stays connected while one of its connections is open, in whatever
// order they end. Behind a load balancer, a broker has several connections to one peer.
func TestNewestOfSeveralConnectionsEnds(t *testing.T) {
	b := master("t1", "t2")
	r := newRig(t)
	conns := []*client{r.dial(), r.dial(), r.dial()}
	for _, c := range conns {
		c.register(b)
	}
	for left := 2; left >= 0; left-- {
		conns[left].Close()
		r.awaitConns(b, left)
		if r.isConnected(b) != (left > 0) || len(r.sessions.recentlyGone()) == 1 != (left == 0) {
			t.Errorf("%d connections left: connected %v, gone %v", left, r.isConnected(b), r.sessions.recentlyGone())
		}
	}
	r.dial().want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
	if len(r.sessions.recentlyGone()) > 0 {
		t.Error("a broker that has sent a heartbeat over a new connection counts as gone")
	}
}

// TestRequestsInTheNameOfADeadBroker promises that only the host of a broker, and connections over which it has registered,
// show that it is alive. Otherwise, any client could keep a dead broker in the routes.
func TestRequestsInTheNameOfADeadBroker(t *testing.T) {
	b := master("t1", "t2")
	r := newRig(t)
	first, moved := r.dial(), r.dialFrom("127.0.0.3")
	first.register(b)
	moved.register(b)
	for _, tc := range []struct {
		from  *client
		alive bool
	}{{r.dialFrom("127.0.0.2"), false}, {r.dial(), true}, {moved, true}} {
		for _, code := range []protocol.Code{protocol.BrokerHeartbeat, protocol.QueryDataVersion} {
			heard := func() time.Duration { return r.sessions.byBroker[b.key()].heard }
			before := heard()
			r.group.set(func(g *fakeGroup) { g.heard = nil })
			for r.sessions.clock.Now() == before {
				time.Sleep(time.Millisecond)
			}
			tc.from.want(protocol.Success, code, b.unregister())
			if alive := heard() > before; alive != tc.alive {
				t.Errorf("request %d: alive %v, want %v", code, alive, tc.alive)
			}
			if extended := len(r.group.heard) > 0; extended != (tc.alive && code == protocol.QueryDataVersion) {
				t.Errorf("request %d: deadline extended %v", code, extended)
			}
		}
	}
}

// TestRegistrationsWithoutALeaderConnect promises that a broker counts as connected when it registers while there is no leader.
// Otherwise, the next leader would remove the broker, because all its old connections have ended.
func TestRegistrationsWithoutALeaderConnect(t *testing.T) {
	b := master("t1", "t2")
	r := newRig(t)
	first := r.dial()
	first.register(b)
	first.Close()
	r.awaitConns(b, 0)
	r.group.set(func(g *fakeGroup) { g.confirm, g.propose = cluster.ErrNoLeader, cluster.ErrNoLeader })
	r.dial().register(b)
	if !r.isConnected(b) {
		t.Error("not connected")
	}
}

// TestRemovedBrokersAreForgotten promises that the sessions shrink with the tables, even if no further broker registers.
func TestRemovedBrokersAreForgotten(t *testing.T) {
	r := newRig(t)
	c, b := r.dial(), master("t1", "t2")
	for _, code := range []protocol.Code{protocol.RegisterBroker, protocol.UnregisterBroker} {
		for i := range minSessions / sessionBytes {
			if b.name = fmt.Sprint("b", i); code == protocol.RegisterBroker {
				c.register(b)
			} else {
				c.want(protocol.Success, code, b.unregister())
			}
		}
	}
	if r.sessions.clean(); len(r.sessions.byBroker) > 0 {
		t.Errorf("%d brokers are remembered, but none is registered", len(r.sessions.byBroker))
	}
}

// TestManyConnectionsAndNames promises that clients cannot exhaust the server's memory by registering brokers under
// many names or over many connections.
func TestManyConnectionsAndNames(t *testing.T) {
	r := newRig(t)
	b := master("t1", "t2")
	for range 3 * maxConns {
		r.dial().register(b)
	}
	if n := len(r.sessions.otherClients(b.key(), 0)); n != maxConns {
		t.Errorf("%d connections of one broker are remembered, want %d", n, maxConns)
	}
	conn := r.newest.Load()
	r.sessions.recordRegistration(fsm.Key("c", "refused", "a"), conn, 513)
	if n := len(r.sessions.byBroker); n != 1 {
		t.Errorf("%d brokers are remembered, but only one is registered", n)
	}
	for i := range 5000 {
		r.sessions.getLocked(fsm.Key("c", "removed", fmt.Sprintf("%d %3000d", i, 0)))
	}
	remembered := 0
	for key := range r.sessions.byBroker {
		remembered += len(key)
	}
	if remembered > 2*minSessions {
		t.Errorf("the remembered names have %d bytes, want at most %d", remembered, 2*minSessions)
	}
	if !r.isConnected(b) {
		t.Error("a registered broker was forgotten")
	}
}

// TestManyDisconnectedBrokers promises that a peer tells the leader about all disconnected brokers, even if their names
// do not fit into one message. A host with many such brokers cannot delay the message about a broker of another host.
func TestManyDisconnectedBrokers(t *testing.T) {
	r := newRig(t)
	c, other := r.dial(), r.dialFrom("127.0.0.2")
	alone := master("t1", "t2")
	other.register(alone)
	want := make(map[string]bool)
	for i := range maxGone + 100 {
		b := master("t1", "t2")
		b.name = fmt.Sprint("b", i)
		c.register(b)
		want[b.key()] = true
	}
	c.Close()
	other.Close()
	r.awaitConns(alone, 0)
	for end := time.Now().Add(5 * time.Second); len(want) > 0; {
		keys := r.sessions.recentlyGone()
		if !slices.Contains(keys, alone.key()) {
			t.Fatal("a broker of another host is not in the message")
		}
		if len(keys) > maxGone || time.Now().After(end) {
			t.Fatalf("%d brokers in one message, %d are missing", len(keys), len(want))
		}
		for _, key := range keys {
			delete(want, key)
		}
	}
}

// TestConnectionsThatClaimToBeABroker promises that other clients cannot make a live broker seem disconnected by
// registering it over many connections and closing them. When the broker registers the next time, the name server knows
// the broker's own connection again.
func TestConnectionsThatClaimToBeABroker(t *testing.T) {
	b := master("t1", "t2")
	r := newRig(t)
	real := r.dial()
	real.register(b)
	var others []*client
	for range maxConns {
		others = append(others, r.dial())
		others[len(others)-1].register(b)
	}
	for i, c := range others {
		c.Close()
		r.awaitConns(b, maxConns-1-i)
	}
	if !r.isConnected(b) || len(r.sessions.recentlyGone()) > 0 {
		t.Errorf("connected %v, gone %q; the broker is still connected", r.isConnected(b), r.sessions.recentlyGone())
	}
	real.register(b)
	r.awaitConns(b, 1)
}

// TestRefusedRegistrationKeepsTheConnection covers a connected broker whose changed registration is refused, because
// the tables have reached their memory limit. The broker must still count as connected.
func TestRefusedRegistrationKeepsTheConnection(t *testing.T) {
	r := newRig(t)
	b := master("t1", "t2")
	c := r.dial()
	c.register(b)
	if _, err := r.group.Propose(t.Context(), fsm.EncodeSetOptions(map[string]string{"maxTableBytes": "1"})); err != nil {
		t.Fatal(err)
	}
	larger := b
	larger.topics, larger.counter = manyTopics(10), 2
	if res := c.send(larger.request()); res.Code != protocol.SystemError {
		t.Fatalf("code %d for a registration that does not fit", res.Code)
	}
	if !r.isConnected(b) {
		t.Error("the broker does not count as connected")
	}
}

// TestUnregistrationWhoseSenderIsGone promises that an unregistration has no effect if its sender does not wait for the
// answer any more. Such a request may have been delayed, and the broker may have started again in the meantime.
func TestUnregistrationWhoseSenderIsGone(t *testing.T) {
	for _, gone := range []bool{true, false} {
		r := newRig(t)
		b := master("t1", "t2")
		r.dial().register(b)
		sender := r.dial()
		handled := make(chan struct{})
		r.group.marked = func() {
			defer close(handled)
			conn := r.newest.Load()
			if gone {
				sender.Close()
			}
			for gone && conn.ClientIsThere() {
				time.Sleep(time.Millisecond)
			}
		}
		_, err := sender.InvokeSync(t.Context(), r.addr, &protocol.Command{Code: protocol.UnregisterBroker, ExtFields: b.unregister(), Version: protocol.Version})
		if (err != nil) != gone {
			t.Fatal(err)
		}
		<-handled
		r.dial().want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
		if stays := r.tables.State().LiveByKey(b.key()) != nil; stays != gone {
			t.Errorf("sender gone %v: broker registered %v", gone, stays)
		}
	}
}

// TestUnregistrationFromAnotherHost promises that only the host of a broker can unregister it, even if another host has
// also registered it.
func TestUnregistrationFromAnotherHost(t *testing.T) {
	log := new(logText)
	r := newRig(t, logTo(log))
	b := master("t1", "t2")
	r.dial().register(b)
	stranger := r.dialFrom("127.0.0.2")
	for range 2 {
		stranger.want(protocol.Success, protocol.UnregisterBroker, b.unregister())
		if r.tables.State().LiveByKey(b.key()) == nil {
			t.Fatal("another host has unregistered the broker")
		}
		stranger.register(b)
	}
	if lines := log.warnings(); len(lines) != 1 || !strings.Contains(lines[0], "connection=127.0.0.2:") {
		t.Errorf("warnings %q, want one that names the client", lines)
	}
	r.dial().want(protocol.Success, protocol.UnregisterBroker, b.unregister())
	if r.tables.State().LiveByKey(b.key()) != nil {
		t.Error("the broker could not unregister itself over a new connection")
	}
}

// TestPeersTogetherKnowABroker promises that a broker counts as connected if it is connected to any peer, and that its
// newest request to any peer counts as its last sign of life.
func TestPeersTogetherKnowABroker(t *testing.T) {
	answers := map[string]*peerpb.Answer_Broker{
		"n1": {HeardAgoMillis: proto.Uint64(5000)}, "n2": {Connected: true, HeardAgoMillis: proto.Uint64(70)}, "n3": {},
	}
	seen := askAll(t.Context(), answeringMembers(answers), []string{"k"})[0]
	if !seen.Connected || !seen.Heard || seen.Ago != 70*time.Millisecond {
		t.Errorf("seen %+v, want connected, 70 ms ago", seen)
	}
	if seen := askAll(t.Context(), answeringMembers{"n4": nil}, []string{"k"})[0]; seen.Connected || seen.Heard {
		t.Errorf("a peer without an answer knows %+v", seen)
	}
	for missing, want := range map[string]bool{"stopped": false, "busy": true} {
		if seen := askAll(t.Context(), answeringMembers{"n1": {FromOwnHost: true}, missing: nil}, []string{"k"})[0]; seen.PeerBusy != want {
			t.Errorf("a %s peer has not answered: %+v", missing, seen)
		}
	}
}

// TestMovedBrokerIsNotReported covers a broker that has disconnected from this peer, and is connected to another one.
// This peer must then stop telling the leader that the broker has disconnected. Otherwise, the leader would remove the
// live broker when the other peer is restarted.
func TestMovedBrokerIsNotReported(t *testing.T) {
	b := master("t1", "t2")
	for _, moved := range []bool{true, false} {
		r := newRig(t)
		others := answeringMembers{"n2": {Connected: moved}, "n3": nil}
		reported := func(before time.Duration) bool {
			r.sessions.forgetMoved(t.Context(), others, []string{b.key()}, before)
			return len(r.sessions.recentlyGone()) == 1
		}
		began := r.sessions.clock.Now()
		c := r.dial()
		c.register(b)
		c.Close()
		r.awaitConns(b, 0)
		if !reported(began) {
			t.Errorf("moved %v: a connection that ended after the last report is not reported", moved)
		}
		if got := reported(r.sessions.clock.Now()); got == moved {
			t.Errorf("moved %v: reported %v", moved, got)
		}
	}
}

// answeringMembers simulates the other members of the cluster. Each member gives a fixed answer about one broker. A
// member whose answer is nil cannot be reached.
type answeringMembers map[string]*peerpb.Answer_Broker

func (answeringMembers) HasAnsweredSince(member string, _ time.Time) bool { return member != "stopped" }

func (m answeringMembers) MemberIDs() []string { return slices.Collect(maps.Keys(m)) }

func (m answeringMembers) Ask(_ context.Context, member string, _ []byte) ([]byte, error) {
	if m[member] == nil {
		return nil, cluster.ErrNoLeader
	}
	return proto.Marshal(&peerpb.Answer{Brokers: []*peerpb.Answer_Broker{m[member]}})
}

// TestHeartbeatsConnect covers a broker that has connected again, and has sent only heartbeats since then. The end of
// another connection must not make it seem dead.
func TestHeartbeatsConnect(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	r.dial().register(b)
	old := r.newest.Load()
	r.dial().want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
	if !r.service.isOnlyConnection(old, b.key()) || r.sessions.isConnected(b.key(), r.newest.Load().ID()) {
		t.Error("a heartbeat counts as a registration")
	}
	r.service.OnEvent(remoting.Closed, old)
	if !r.isConnected(b) || len(r.sessions.recentlyGone()) > 0 {
		t.Errorf("connected %v, gone %q; the broker is still connected", r.isConnected(b), r.sessions.recentlyGone())
	}
}

// sighting returns what the leader learns about a broker from this peer, while a second peer does not answer.
func (r *rig) sighting(b broker) liveness.Sighting {
	keys := []string{b.key()}
	answer := r.sessions.answerQuestion(&peerpb.Question{Brokers: keys})
	return askAll(r.t.Context(), answeringMembers{"n1": answer.Brokers[0], "n2": nil}, keys)[0]
}

// TestEndOfHeartbeatsProvesNothing covers a broker whose connection this peer has closed. A client on the same host must
// not make it seem dead by sending a heartbeat in its name and disconnecting.
func TestEndOfHeartbeatsProvesNothing(t *testing.T) {
	for first, wantGone := range map[remoting.EventKind]bool{remoting.Stopped: false, remoting.Closed: true} {
		r, b := newRig(t), master("t1", "t2")
		r.dial().register(b)
		registered := r.newest.Load()
		r.dial().want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
		r.service.OnEvent(first, registered)
		r.service.OnEvent(remoting.Closed, r.newest.Load())
		if gone := len(r.sessions.recentlyGone()) == 1; gone != wantGone {
			t.Errorf("the connection with the registration ended as %v: gone %v, want %v", first, gone, wantGone)
		}
	}
}

// TestEndOfForeignConnectionProvesNothing covers a broker without a connection, as after a restart of this peer. Another host must
// not make it seem dead by registering in its name and disconnecting.
func TestEndOfForeignConnectionProvesNothing(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	r.dial().register(b)
	r.service.OnEvent(remoting.Stopped, r.newest.Load())
	r.dialFrom("127.0.0.2").register(b)
	r.service.OnEvent(remoting.Closed, r.newest.Load())
	if gone := r.sessions.recentlyGone(); len(gone) > 0 {
		t.Errorf("gone: %q", gone)
	}
}

// TestDisplacedConnectionStillCounts covers a broker behind NAT whose IP address has changed. Its heartbeats must count even if a
// client has registered in its name over so many connections that this peer has forgotten the real one.
func TestDisplacedConnectionStillCounts(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	r.dial().register(b)
	r.dialFrom("127.0.0.2").register(b)
	moved := r.newest.Load()
	for range maxConns {
		r.dialFrom("127.0.0.66").register(b)
	}
	if !r.sessions.isFrom(b.key(), moved) {
		t.Error("the heartbeats of the broker do not count")
	}
}

// TestHeartbeatsAfterAnEvictionCount covers a broker behind NAT that connects from another IP address after an eviction.
func TestHeartbeatsAfterAnEvictionCount(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	r.dial().register(b)
	r.service.OnEvent(remoting.Evicted, r.newest.Load())
	r.dialFrom("127.0.0.2").want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
	if !r.sessions.isFrom(b.key(), r.newest.Load()) {
		t.Error("the heartbeats of the broker do not count")
	}
}

func TestHeartbeatsDoNotReplaceARegistration(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	r.dial().register(b)
	own := r.newest.Load()
	for range 2 * maxConns {
		r.dial().want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
	}
	if !r.sessions.isConnected(b.key(), own.ID()) {
		t.Error("the connection of the broker was forgotten")
	}
}

// TestCompactFreesTheKeysOfSessions promises that a compaction leaves no name from a request in the sessions, and that the
// brokers stay connected.
func TestCompactFreesTheKeysOfSessions(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	r.dial().register(b)
	if err := r.service.Compact(); err != nil {
		t.Fatal(err)
	}
	for key := range r.tables.State().Lives() {
		if unsafe.StringData(r.sessions.byBroker[key].key) != unsafe.StringData(key) {
			t.Error("the session has its own copy of the key")
		}
	}
	if !r.isConnected(b) {
		t.Error("the broker is no longer connected")
	}
}
