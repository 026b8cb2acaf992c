package nameserver

import (
	"fmt"
	"strings"
	"testing"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// withoutEpoch returns a registration with the state version 0 from a member of the group "g".
func withoutEpoch(member, id int, counter int64) broker {
	return broker{cluster: "c", name: "g", addr: fmt.Sprint("host:", member), id: id, counter: counter,
		topics: []string{"t", "OFFSET_MOVED_EVENT"}}
}

func TestStateVersionZeroFailover(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	c := r.dial()
	wantMaster := func(when, addr string) {
		t.Helper()
		if l := r.tables.State().MasterOf("c", "g"); l == nil || l.Addr != addr {
			t.Fatalf("%s: the master is %+v, want %s", when, l, addr)
		}
	}
	c.register(withoutEpoch(1, 0, 1))
	c.register(withoutEpoch(2, 2, 1))

	record := r.tables.State().MasterRecord("g")
	elect := masters.Elect{Winner: 2, MasterEpoch: record.MasterEpoch, SyncEpoch: record.SyncEpoch}
	if _, err := r.raft.Propose(t.Context(), fsm.ChangeMasterRecord("g", elect).Encode(fsm.Level)); err != nil {
		t.Fatal(err)
	}
	wantMaster("after the election", "host:2")

	c.register(withoutEpoch(2, 0, 2))
	c.register(withoutEpoch(1, 0, 2))
	wantMaster("after the old master has registered", "host:2")

	r.brokers[0].Close()
	r.brokers[0] = r.dial()
	r.eventually("the old master is silent", func() bool { return strings.Contains(r.shown(), `"alive":false`) })
	c.register(withoutEpoch(1, 0, 3))
	wantMaster("after it has registered without heartbeats", "host:2")

	stray := withoutEpoch(9, 0, 1)
	c.register(stray)
	wantMaster("after a stray broker has registered", "host:2")
	c.want(protocol.Success, protocol.UnregisterBroker, stray.unregister())
	wantMaster("after it has unregistered", "host:2")

	r.killAll()
	c.register(withoutEpoch(1, 0, 4))
	wantMaster("after the group has left controller mode", "host:1")
}

func TestStateVersionZeroSteadyState(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	c := r.dial()
	for counter := range int64(5) {
		c.register(withoutEpoch(1, 0, 1+counter))
	}
	before := r.raft.entries()
	for counter := range int64(5) {
		c.register(withoutEpoch(1, 0, 6+counter))
	}
	if n := r.raft.entries() - before; n != 0 {
		t.Errorf("an unchanged table caused %d log entries", n)
	}

	b, version := withoutEpoch(1, 0, 10), protocol.DataVersion{Timestamp: 5, Counter: 10}.AppendJSON(nil)
	r.eventually("the broker need not send its table", func() bool {
		c.register(b)
		res := c.want(protocol.Success, protocol.QueryDataVersion, b.unregister(), version...)
		return res.ExtFields["changed"] == "false" && string(res.Body) == string(version)
	})
}

func TestStrayBrokerAtIsolatedPeer(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	c, elected, stray := r.dial(), withoutEpoch(1, 0, 1), withoutEpoch(2, 0, 1)
	c.register(elected)
	c.register(withoutEpoch(2, 2, 1))
	r.brokers[1].Close()
	r.brokers[1] = r.dial()
	r.eventually("the slave is silent", func() bool { return strings.Contains(r.shown(), `"alive":false`) })
	r.loseMajority()
	c.register(stray)
	if !c.routes("t", elected) || c.routes("t", stray) {
		t.Error("the stray broker has displaced the master")
	}
}

func TestLeavingControllerModeWithStoredEpoch(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	c := r.dial()
	register := func(member, id int, wantMaster string) {
		t.Helper()
		b := withoutEpoch(member, id, 1)
		b.epoch = int64(r.tables.State().MasterRecord("g").MasterEpoch)
		c.register(b)
		if l := r.tables.State().MasterOf("c", "g"); l == nil || l.Addr != wantMaster {
			t.Fatalf("the master is %+v, want %s", l, wantMaster)
		}
	}
	register(1, 0, "host:1")
	r.brokers[1].Close()
	r.brokers[1] = r.dial()
	r.eventually("the slave is silent", func() bool { return strings.Contains(r.shown(), `"alive":false`) })
	register(2, 0, "host:1")

	r.killAll()
	register(2, 0, "host:2")
	register(1, 1, "host:2")
	before := r.raft.entries()
	register(2, 0, "host:2")
	if n := r.raft.entries() - before; n != 0 {
		t.Errorf("an unchanged table caused %d log entries", n)
	}
}
