package nameserver

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster"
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

// TestHeartbeatsCountFromAnyAddress covers a broker behind NAT whose new connection comes from another IP address.
func TestHeartbeatsCountFromAnyAddress(t *testing.T) {
	b := master("t1", "t2")
	for _, code := range []protocol.Code{protocol.BrokerHeartbeat, protocol.QueryDataVersion} {
		r := newRig(t)
		first := r.dial()
		first.register(b)
		first.Close()
		r.awaitConns(b, 0)
		r.group.set(func(g *fakeGroup) { g.heard = nil })
		r.dialFrom("127.0.0.2").want(protocol.Success, code, b.unregister())
		if extended := len(r.group.heard) > 0; !r.isConnected(b) || extended != (code == protocol.QueryDataVersion) {
			t.Errorf("request %d: connected %v, deadline extended %v", code, r.isConnected(b), extended)
		}
	}
}

// TestOldConnectionOfAMovedBroker promises that a connection which a broker has left open at its old source address does
// not hide its death, and that one which it still uses keeps it connected.
func TestOldConnectionOfAMovedBroker(t *testing.T) {
	b := master("t1", "t2")
	for _, stillUsed := range []bool{false, true} {
		r := newRig(t)
		old, moved := r.dial(), r.dialFrom("127.0.0.2")
		old.register(b)
		moved.register(b)
		left := 0
		if stillUsed {
			old.register(b)
			left = 1
		}
		moved.Close()
		r.awaitConns(b, left)
		if gone := len(r.sessions.recentlyGone()) == 1; gone == stillUsed {
			t.Errorf("the old connection is still used: %v; the broker is gone: %v", stillUsed, gone)
		}
	}
}

// TestOldConnectionFromTheSameAddress covers a broker that has connected again through the same NAT address, a round of
// registrations later.
func TestOldConnectionFromTheSameAddress(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	r.dial().register(b)
	r.sessions.mu.Lock()
	r.sessions.byBroker[b.key()].conns[0].used -= 30 * time.Second
	r.sessions.mu.Unlock()
	again := r.dial()
	again.register(b)
	again.Close()
	if r.awaitConns(b, 0); len(r.sessions.recentlyGone()) != 1 {
		t.Error("the broker does not count as gone")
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
		for i := range 10 {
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

// TestUnregistrationFromAnotherHost promises that an unregistration counts from any address, and that the log names it.
func TestUnregistrationFromAnotherHost(t *testing.T) {
	log := new(logText)
	r := newRig(t, logTo(log))
	b := master("t1", "t2")
	r.dial().register(b)
	r.dialFrom("127.0.0.2").want(protocol.Success, protocol.UnregisterBroker, b.unregister())
	if r.tables.State().LiveByKey(b.key()) != nil {
		t.Error("the broker is still registered")
	}
	if !regexp.MustCompile(`broker unregistered.*connection=127\.0\.0\.2:`).MatchString(strings.Join(log.since(0), "\n")) {
		t.Errorf("the log does not name the client: %q", log.since(0))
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
		if seen := askAll(t.Context(), answeringMembers{"n1": {Registered: true}, missing: nil}, []string{"k"})[0]; seen.PeerBusy != want {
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
	if len(r.sessions.otherClients(b.key(), 0)) != 1 {
		t.Error("a heartbeat counts as a registration")
	}
	r.service.OnEvent(remoting.Closed, old)
	if !r.isConnected(b) || len(r.sessions.recentlyGone()) > 0 {
		t.Errorf("connected %v, gone %q; the broker is still connected", r.isConnected(b), r.sessions.recentlyGone())
	}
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
