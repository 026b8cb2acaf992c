package nameserver

import (
	"testing"
	"time"

	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// TestEvictedBrokerIsNotSilent promises that a broker is not removed while an overloaded peer keeps it from connecting, not
// even if another client registers in its name and disconnects.
func TestEvictedBrokerIsNotSilent(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	r.maxConns = 1
	r.serve(t)
	r.dial().register(b)
	r.dial().call(protocol.GetBrokerClusterInfo, nil)
	r.awaitConns(b, 0)
	other := r.dialFrom("127.0.0.2")
	other.register(b)
	other.Close()
	r.awaitConns(b, 0)
	if !r.sighting(b).Connected {
		t.Error("the broker counts as disconnected")
	}
	r.sessions.mu.Lock()
	defer r.sessions.mu.Unlock()
	if silent := r.sessions.byBroker[b.key()].silentFor(r.sessions.clock.Now() + maxDelay/2); silent > time.Minute {
		t.Errorf("the broker has been silent for %v", silent)
	}
	if silent := r.sessions.byBroker[b.key()].silentFor(r.sessions.clock.Now() + maxDelay); silent < maxDelay {
		t.Error("evictions keep a dead broker forever")
	}
}

// TestLaterLossKeepsTheProtection covers a client that waits for the end of an overload, and then loses a connection in the
// name of a broker that the overload has evicted.
func TestLaterLossKeepsTheProtection(t *testing.T) {
	t.Parallel()
	r, b := newRig(t), master("t1", "t2")
	r.maxConns = 1
	r.serve(t)
	r.dial().register(b)
	other := r.dialFrom("127.0.0.2")
	other.call(protocol.GetBrokerClusterInfo, nil)
	r.awaitConns(b, 0)
	other.register(b)
	r.sessions.mu.Lock()
	c := r.sessions.byBroker[b.key()].conns[0].Conn
	r.sessions.mu.Unlock()
	r.eventually("the overload is over", func() bool { ago, _ := c.Overload().Last(); return ago > overloadEffect+time.Second })
	c.Close()
	r.awaitConns(b, 0)
	if !r.sighting(b).Connected {
		t.Error("the broker counts as disconnected")
	}
}

// TestForgedHeartbeatKeepsLongTimeout covers a client behind the same load balancer as a broker. Its heartbeats in the broker's
// name must not take away the longer timeout that the broker has while its only peer does not answer.
func TestForgedHeartbeatKeepsLongTimeout(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	r.dial().register(b)
	registered := r.newest.Load()
	r.dial().want(protocol.Success, protocol.BrokerHeartbeat, b.unregister())
	r.service.OnEvent(remoting.Stopped, registered)
	if !r.sighting(b).Incomplete {
		t.Error("the sighting counts as complete")
	}
}

// TestForeignConnectionsHideNothing covers a client that registers in a broker's name so often that the peer forgets the
// broker's own connection. The broker must keep its protection against overloaded peers until it registers again.
func TestForeignConnectionsHideNothing(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	own := r.dial()
	own.register(b)
	check := func(want bool) {
		t.Helper()
		incomplete := r.sighting(b).Incomplete
		r.sessions.mu.Lock()
		defer r.sessions.mu.Unlock()
		if lost := r.sessions.byBroker[b.key()].overload != nil; incomplete != want || lost != want {
			t.Errorf("incomplete sighting: %v, lost connection: %v; want %v", incomplete, lost, want)
		}
	}
	check(false)
	for range maxConns {
		r.dialFrom("127.0.0.2").register(b)
	}
	check(true)
	own.register(b)
	check(false)
}

// TestOnlyARecentOverloadLocksOut promises that a killed broker is not kept because of an overload that had ended before.
// It also covers a connection that is closed, but whose last event has not come yet.
func TestOnlyARecentOverloadLocksOut(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	r.maxConns = 1
	r.serve(t)
	r.dial().register(b)
	evicted := r.newest.Load()
	r.dial().call(protocol.GetBrokerClusterInfo, nil)
	r.awaitConns(b, 0)
	const now = time.Hour
	if e := (&session{conns: []brokerConn{{Conn: evicted}}}); !e.mayBeLockedOut(now) {
		t.Error("an evicted broker is not protected before the last event of its connection")
	}
	if e := (&session{lost: now, overload: evicted.Overload()}); !e.mayBeLockedOut(now) {
		t.Error("an evicted broker is not protected")
	}
	if e := (&session{lost: now + overloadEffect, overload: evicted.Overload()}); e.mayBeLockedOut(now) {
		t.Error("an overload protects a broker that has lost its connection later")
	}
}
