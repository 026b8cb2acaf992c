package store

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// TestDisplacedBrokerStaysHidden has three successive masters whose registrations all wait for the log, and then reach
// the journal in any order. When the last master stops, none of its predecessors may return.
func TestDisplacedBrokerStaysHidden(t *testing.T) {
	for _, order := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			c, began := NewTables().Overlay, time.Now().Add(-time.Minute)
			add := func(command fsm.Proposal, second int) {
				arrival := Arrival{at: began.Add(time.Duration(second) * time.Second)}
				if res, err := c.Add(command.Encode(fsm.Level), arrival, false); err != nil || res.Code != protocol.Success {
					t.Fatal(res, err)
				}
			}
			for _, i := range order {
				add(fsm.RegisterBroker(&fsm.Registration{
					Cluster: "c", Broker: "b", Addr: fmt.Sprintf("host%d:1", i), HasTable: true,
					Topics: []protocol.TopicConfig{{Name: "shared"}, {Name: fmt.Sprint("topic", i)}},
				}), i)
			}
			key := fsm.Key("c", "b", "host2:1")
			last := c.State().RegisteredByKey(key)
			if last == nil {
				t.Fatal("the last master is not registered")
			}
			add(fsm.RemoveBrokers([]fsm.Removal{{Key: key, LogIndex: last.LogIndex}}), len(order))
			for _, l := range c.buildLocked().state.RegisteredBrokers() {
				t.Errorf("%s is still registered", l.Addr)
			}
		})
	}
}

// TestSupersededRegistrationHidesNoBroker journals a master's registration after the log has made that broker a slave.
func TestSupersededRegistrationHidesNoBroker(t *testing.T) {
	register := func(addr string, id int64) fsm.Proposal {
		return fsm.RegisterBroker(&fsm.Registration{
			Cluster: "c", Broker: "b", Addr: addr, ID: id, HasTable: true,
			Topics: []protocol.TopicConfig{{Name: "first"}, {Name: "second"}},
		})
	}
	tables, now := NewTables(), time.Now()
	demotion, err := tables.Decode(register("old:1", 1).Encode(fsm.Level))
	if err != nil {
		t.Fatal(err)
	}
	tables.Apply(11, now, demotion)
	if _, err := tables.Overlay.Add(register("new:1", 0).Encode(fsm.Level), Arrival{at: now, since: 11}, false); err != nil {
		t.Fatal(err)
	}
	if _, err := tables.Overlay.Add(register("old:1", 0).Encode(fsm.Level), Arrival{at: now.Add(-time.Second), since: 10}, false); err != nil {
		t.Fatal(err)
	}
	for addr, id := range map[string]int64{"new:1": 0, "old:1": 1} {
		if l := tables.Overlay.State().Registered("c", "b", addr); l == nil || l.ID != id {
			t.Errorf("%s is registered as %+v, want ID %d", addr, l, id)
		}
	}
}

// TestLateRegistrationOfAnEndedBroker has a slave's registration as master that reaches the journal after its end. A
// replay of both would displace the stored master, and the leader would probe neither.
func TestLateRegistrationOfAnEndedBroker(t *testing.T) {
	register := func(addr string, id int64) fsm.Proposal {
		topics := []protocol.TopicConfig{{Name: "t"}, {Name: "u"}}
		return fsm.RegisterBroker(&fsm.Registration{Cluster: "c", Broker: "b", Addr: addr, ID: id, HasTable: true, Topics: topics})
	}
	tables, now := NewTables(), time.Now()
	for i, command := range [][]byte{register("master:1", 0).Encode(fsm.Level), register("slave:1", 1).Encode(fsm.Level)} {
		decoded, err := tables.Decode(command)
		if err != nil {
			t.Fatal(err)
		}
		tables.Apply(uint64(i+1), now, decoded)
	}
	end := fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("c", "b", "slave:1"), LogIndex: 2}})
	_, endErr := tables.Overlay.Add(end.Encode(fsm.Level), Arrival{at: now, since: 2}, false)
	_, lateErr := tables.Overlay.Add(register("slave:1", 0).Encode(fsm.Level), Arrival{at: now.Add(-time.Second), since: 2}, false)
	if err := errors.Join(endErr, lateErr); err != nil {
		t.Fatal(err)
	}
	var replayed []fsm.JournalEntry
	for _, e := range tables.Overlay.Entries((*OverlayEntry).IsPending)["b"] {
		replayed = append(replayed, e.JournalEntry)
	}
	after := tables.State().PreviewJournal(replayed, func(fsm.JournalEntry, fsm.Result) {})
	if after.Registered("c", "b", "master:1") == nil || after.Registered("c", "b", "slave:1") != nil {
		t.Errorf("after the replay, the group is %+v; want only the stored master", after.BrokerGroup("b"))
	}
}

// registerAt adds a registration that has arrived at the given time.
func registerAt(t *testing.T, c *Overlay, addr string, id int64, at time.Time) {
	t.Helper()
	command := fsm.RegisterBroker(&fsm.Registration{
		Cluster: "c", Broker: "b", Addr: addr, ID: id, HasTable: true,
		Topics: []protocol.TopicConfig{{Name: "first"}, {Name: "second"}},
	})
	if res, err := c.Add(command.Encode(fsm.Level), Arrival{at: at}, false); err != nil || res.Code != protocol.Success {
		t.Fatal(res, err)
	}
}

// TestDemotedMasterIsNotHidden swaps the roles of two brokers. The old master's registration as a slave arrives first,
// but waits longer for the log, so that its successor has displaced it by then (seed 79500048).
func TestDemotedMasterIsNotHidden(t *testing.T) {
	c, began := NewTables().Overlay, time.Now().Add(-time.Minute)
	registerAt(t, c, "old:1", 0, began)
	registerAt(t, c, "new:1", 2, began)
	registerAt(t, c, "new:1", 0, began.Add(2*time.Second))
	registerAt(t, c, "old:1", 1, began.Add(time.Second))
	for addr, id := range map[string]int64{"new:1": 0, "old:1": 1} {
		if got := c.State().RegisteredByKey(fsm.Key("c", "b", addr)); got == nil || got.ID != id {
			t.Errorf("%s is registered as %+v, want ID %d", addr, got, id)
		}
	}
}

// TestLateRegistrationLeavesAMasterHidden hides a master while its repeated registration waits for the log.
func TestLateRegistrationLeavesAMasterHidden(t *testing.T) {
	for _, cause := range []string{"silent", "displaced"} {
		t.Run(cause, func(t *testing.T) {
			c, began := NewTables().Overlay, time.Now().Add(-time.Minute)
			remove := func(addr string, isSilence bool) {
				key := fsm.Key("c", "b", addr)
				removal := fsm.Removal{Key: key, LogIndex: c.State().RegisteredByKey(key).LogIndex}
				if _, err := c.Add(fsm.RemoveBrokers([]fsm.Removal{removal}).Encode(fsm.Level), Arrival{}, isSilence); err != nil {
					t.Fatal(err)
				}
			}
			registerAt(t, c, "old:1", 0, began)
			if cause == "silent" {
				remove("old:1", true)
			} else {
				registerAt(t, c, "new:1", 0, began.Add(2*time.Second))
				remove("new:1", false)
			}
			registerAt(t, c, "old:1", 0, began.Add(time.Second))
			if got := c.State().RegisteredByKey(fsm.Key("c", "b", "old:1")); got != nil {
				t.Errorf("the master is listed again: %+v", got)
			}
		})
	}
}
