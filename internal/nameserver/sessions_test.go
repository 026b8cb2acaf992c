package nameserver

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// isConnected returns what this peer answers when the leader asks whether a broker is connected.
func (r *rig) isConnected(b broker) bool {
	return r.sessions.brokers.RespondToQuery(&peerpb.LivenessQuery{Brokers: []string{b.key()}}).Brokers[0].Connected
}

// awaitConns waits until this peer knows the given number of open connections of a broker.
func (r *rig) awaitConns(b broker, want int) {
	r.t.Helper()
	for end := time.Now().Add(10 * time.Second); len(r.sessions.brokers.OtherClients(b.key(), 0)) != want; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			r.t.Fatalf("%d connections are known, want %d", len(r.sessions.brokers.OtherClients(b.key(), 0)), want)
		}
	}
}

// TestOnlyTheBrokerEndsItsConnection promises that the leader learns of a disconnected broker only if the broker has closed its
// last connection itself. If this server closed the connection, the broker keeps its full timeout.
func TestOnlyTheBrokerEndsItsConnection(t *testing.T) {
	t.Parallel()
	b := master("t1", "t2")
	for _, tc := range []struct {
		kind remoting.EventKind
		gone bool
	}{
		{remoting.Closed, true},
		{remoting.Abandoned, false},
		{remoting.Errored, false},
		{remoting.Idle, false},
		{remoting.Stopped, false},
	} {
		r := newRig(t)
		r.dial().register(b)
		r.service.OnEvent(tc.kind, r.newest.Load())
		if gone := len(r.sessions.brokers.RecentlyGone()) == 1; gone != tc.gone || r.isConnected(b) {
			t.Errorf("kind %d: gone %v, connected %v; want %v, false", tc.kind, gone, r.isConnected(b), tc.gone)
		}
	}
}

// TestNewestOfSeveralConnectionsEnds promises that a broker stays connected while one of its connections is open, in whatever
// order they end. Behind a load balancer, a broker has several connections to one peer.
func TestNewestOfSeveralConnectionsEnds(t *testing.T) {
	t.Parallel()
	b := master("t1", "t2")
	r := newRig(t)
	conns := []*client{r.dial(), r.dial(), r.dial()}
	for _, c := range conns {
		c.register(b)
	}
	for left := 2; left >= 0; left-- {
		conns[left].Close()
		r.awaitConns(b, left)
		if r.isConnected(b) != (left > 0) || len(r.sessions.brokers.RecentlyGone()) == 1 != (left == 0) {
			t.Errorf("%d connections left: connected %v, gone %v", left, r.isConnected(b), r.sessions.brokers.RecentlyGone())
		}
	}
	r.dial().want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
	if len(r.sessions.brokers.RecentlyGone()) > 0 {
		t.Error("a broker that has sent a heartbeat over a new connection counts as gone")
	}
}

// TestHeartbeatsCountFromAnyAddress covers a broker behind NAT whose new connection comes from another IP address.
func TestHeartbeatsCountFromAnyAddress(t *testing.T) {
	t.Parallel()
	b := master("t1", "t2")
	for _, code := range []protocol.Code{protocol.BrokerHeartbeat, protocol.QueryDataVersion} {
		r := newRig(t)
		first := r.dial()
		first.register(b)
		first.Close()
		r.awaitConns(b, 0)
		r.raft.set(func(g *fakeRaft) { g.seen = nil })
		r.dialFrom("127.0.0.2").want(protocol.Success, code, b.unregister())
		if extended := len(r.raft.seen) > 0; !r.isConnected(b) || extended != (code == protocol.QueryDataVersion) {
			t.Errorf("request %d: connected %v, deadline extended %v", code, r.isConnected(b), extended)
		}
	}
}

// TestOldConnectionOfAMovedBroker promises that a connection which a broker has left open at its old source address does
// not hide its death, and that one which it still uses keeps it connected.
func TestOldConnectionOfAMovedBroker(t *testing.T) {
	t.Parallel()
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
		if gone := len(r.sessions.brokers.RecentlyGone()) == 1; gone == stillUsed {
			t.Errorf("the old connection is still used: %v; the broker is gone: %v", stillUsed, gone)
		}
	}
}

// TestRegistrationsWithoutALeaderConnect promises that a broker counts as connected when it registers while there is no leader.
// Otherwise, the next leader would remove the broker, because all its old connections have ended.
func TestRegistrationsWithoutALeaderConnect(t *testing.T) {
	t.Parallel()
	b := master("t1", "t2")
	r := newRig(t)
	first := r.dial()
	first.register(b)
	first.Close()
	r.awaitConns(b, 0)
	r.raft.set(func(g *fakeRaft) { g.confirm, g.propose = cluster.ErrNoLeader, cluster.ErrNoLeader })
	r.dial().register(b)
	if !r.isConnected(b) {
		t.Error("not connected")
	}
}

// TestRemovedBrokersAreForgotten promises that the sessions shrink with the tables, even if no further broker registers.
func TestRemovedBrokersAreForgotten(t *testing.T) {
	t.Parallel()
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
	if r.sessions.brokers.Clean(); r.sessions.brokers.Len() > 0 {
		t.Errorf("%d brokers are remembered, but none is registered", r.sessions.brokers.Len())
	}
}

// TestManyConnectionsAndNames promises that clients cannot exhaust the server's memory by registering brokers under
// many names or over many connections.
func TestManyConnectionsAndNames(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	b := master("t1", "t2")
	for range 3 * liveness.MaxConns {
		r.dial().register(b)
	}
	if n := len(r.sessions.brokers.OtherClients(b.key(), 0)); n != liveness.MaxConns {
		t.Errorf("%d connections of one broker are remembered, want %d", n, liveness.MaxConns)
	}
	conn := r.newest.Load()
	r.sessions.brokers.RecordRegistration(fsm.Key("c", "refused", "a"), conn, 513)
	if n := r.sessions.brokers.Len(); n != 1 {
		t.Errorf("%d brokers are remembered, but only one is registered", n)
	}
	if !r.isConnected(b) {
		t.Error("a registered broker was forgotten")
	}
}

// TestManyDisconnectedBrokers promises that a peer tells the leader about all disconnected brokers, even if their names
// do not fit into one message.
func TestManyDisconnectedBrokers(t *testing.T) {
	r := newRig(t)
	c, other := r.dial(), r.dialFrom("127.0.0.2")
	isolated := master("t1", "t2")
	other.register(isolated)
	want := map[string]bool{isolated.key(): true}
	for i := range liveness.MaxGone + 100 {
		b := master("t1", "t2")
		b.name = fmt.Sprint("b", i)
		c.register(b)
		want[b.key()] = true
	}
	c.Close()
	other.Close()
	r.awaitConns(isolated, 0)
	for end := time.Now().Add(5 * time.Second); len(want) > 0; {
		keys := r.sessions.brokers.RecentlyGone()
		if len(keys) > liveness.MaxGone || time.Now().After(end) {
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
	t.Parallel()
	r := newRig(t)
	b := master("t1", "t2")
	c := r.dial()
	c.register(b)
	if _, err := r.raft.Propose(t.Context(), fsm.ChangeSettings(map[string]string{"maxTableBytes": "1"}).Encode(fsm.Level)); err != nil {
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
	t.Parallel()
	for _, gone := range []bool{true, false} {
		r := newRig(t)
		b := master("t1", "t2")
		r.dial().register(b)
		sender := r.dial()
		handled := make(chan struct{})
		r.raft.marked = func() {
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
		if stays := r.tables.State().RegisteredByKey(b.key()) != nil; stays != gone {
			t.Errorf("sender gone %v: broker registered %v", gone, stays)
		}
	}
}

// TestUnregistrationFromAnotherHost promises that an unregistration counts from any address, and that the log names it.
func TestUnregistrationFromAnotherHost(t *testing.T) {
	t.Parallel()
	log := new(logText)
	r := newRig(t, logTo(log))
	b := master("t1", "t2")
	r.dial().register(b)
	r.dialFrom("127.0.0.2").want(protocol.Success, protocol.UnregisterBroker, b.unregister())
	if r.tables.State().RegisteredByKey(b.key()) != nil {
		t.Error("the broker is still registered")
	}
	if !regexp.MustCompile(`broker unregistered.*connection=127\.0\.0\.2:`).MatchString(strings.Join(log.since(0), "\n")) {
		t.Errorf("the log does not name the client: %q", log.since(0))
	}
}

// TestHeartbeatsConnect covers a broker that has connected again, and has sent only heartbeats since then. The end of
// another connection must not make it seem dead.
func TestHeartbeatsConnect(t *testing.T) {
	t.Parallel()
	r, b := newRig(t), master("t1", "t2")
	r.dial().register(b)
	old := r.newest.Load()
	r.dial().want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
	if len(r.sessions.brokers.OtherClients(b.key(), 0)) != 1 {
		t.Error("a heartbeat counts as a registration")
	}
	r.service.OnEvent(remoting.Closed, old)
	if !r.isConnected(b) || len(r.sessions.brokers.RecentlyGone()) > 0 {
		t.Errorf("connected %v, gone %q; the broker is still connected", r.isConnected(b), r.sessions.brokers.RecentlyGone())
	}
}

// TestEndOfHeartbeatsProvesNothing covers a broker whose connection this peer has closed. A client on the same host must
// not make it seem dead by sending a heartbeat in its name and disconnecting.
func TestEndOfHeartbeatsProvesNothing(t *testing.T) {
	t.Parallel()
	for first, wantGone := range map[remoting.EventKind]bool{remoting.Stopped: false, remoting.Closed: true} {
		r, b := newRig(t), master("t1", "t2")
		r.dial().register(b)
		registered := r.newest.Load()
		r.dial().want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
		r.service.OnEvent(first, registered)
		r.service.OnEvent(remoting.Closed, r.newest.Load())
		if gone := len(r.sessions.brokers.RecentlyGone()) == 1; gone != wantGone {
			t.Errorf("the connection with the registration ended as %v: gone %v, want %v", first, gone, wantGone)
		}
	}
}
