package controller

import (
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/elections"
	"namesrv/internal/awake"
	"namesrv/remoting"
)

// TestHeartbeatsOfStrangers covers another client that sends heartbeats in the name of a live broker. The broker must
// not count as dead when this client stops or disconnects.
func TestHeartbeatsOfStrangers(t *testing.T) {
	const broker, stranger, again = 1, 2, 3 // ids of connections; the third one is a new connection of the broker
	h, m := NewHeartbeats(fsm.New(), awake.NewClock()), member{"g", 1}
	beat := func(conn uint64, timeout time.Duration) { h.alive(origin{conn: conn}, m, &sign{timeout: timeout}) }
	isAlive := func(want bool, when string) {
		t.Helper()
		if h.isAlive(m.broker, m.id) != want {
			t.Errorf("%s: alive is %t", when, !want)
		}
	}
	beat(broker, time.Hour)
	beat(stranger, 0)
	isAlive(true, "after a heartbeat with a short timeout")
	h.Disconnected(stranger, remoting.Closed)
	isAlive(true, "after the other connection has ended")
	beat(again, time.Hour)
	h.Disconnected(broker, remoting.Closed)
	isAlive(true, "after the broker has connected again")
	beat(again, time.Hour)
	h.Disconnected(again, remoting.Closed)
	isAlive(false, "after the last connection has ended")
}

// TestFirstHeartbeatAfterAStart promises that another host cannot speak for a registered broker before the broker has had time
// to connect. It could otherwise make a live master seem dead by disconnecting.
func TestFirstHeartbeatAfterAStart(t *testing.T) {
	tables := fsm.New()
	for i, command := range [][]byte{
		fsm.EncodeReplicaChange("g", elections.Claim{Cluster: "c", Member: elections.Member{ID: 1, Addr: "10.0.0.1:1"}}),
		fsm.EncodeRegister(&fsm.Registration{Cluster: "c", Broker: "g", Addr: "10.0.0.1:1"}),
	} {
		decoded, err := fsm.Decode(command)
		if err != nil {
			t.Fatal(err)
		}
		tables.Apply(uint64(i+1), 0, decoded)
	}
	h, m := NewHeartbeats(tables, awake.NewClock()), member{"g", 1}
	if !h.isForeign("10.6.6.6", m) || h.isForeign("10.0.0.1", m) {
		t.Error("want only the host of the broker to be accepted")
	}
}

// TestFloodFromOneHost promises that a heartbeat of a broker is not dropped when another host sends very many
// heartbeats for unknown broker groups.
func TestFloodFromOneHost(t *testing.T) {
	h, broker := NewHeartbeats(fsm.New(), awake.NewClock()), sender{origin: origin{host: "10.0.0.1"}}
	for range 2 { // the second flood shows that heartbeats no longer count for the limit of their host once they are handled
		for range maxOthers {
			h.queue(sender{origin: origin{host: "10.6.6.6"}})
		}
		h.queue(broker)
		if len(h.others) != maxOthersOfHost+1 {
			t.Fatalf("%d heartbeats are waiting", len(h.others))
		}
		var last sender
		for len(h.others) > 0 {
			last = <-h.others
			h.dequeued(last.host)
		}
		if last != broker {
			t.Errorf("the last heartbeat is from %s", last.host)
		}
	}
}

// unreadFor is a connection whose last bytes have arrived the given time ago, and are still unread.
type unreadFor time.Duration

func (u unreadFor) Unread() (time.Duration, bool) { return time.Duration(u), true }

func TestUnreadHeartbeatsCount(t *testing.T) {
	for ago, want := range map[time.Duration]bool{time.Second: true, 2 * defaultTimeout: false} {
		b := heartbeat{sign: sign{timeout: defaultTimeout, backlog: unreadFor(ago)}}
		if got := b.isAlive(time.Minute); got != want {
			t.Errorf("with a heartbeat that has been unread for %v, alive is %t", ago, got)
		}
	}
}
