package liveness

import (
	"testing"

	"namesrv/fsm"
	"namesrv/fsm/masters"
)

// The successor never registers, so the election leaves the old master in the routes.
func TestReplacedMaster(t *testing.T) {
	table, index := newLeader(0, timeout), uint64(0)
	apply := func(command fsm.Proposal) { index++; table.apply(index, command) }
	change := func(c masters.Change) { apply(fsm.ChangeMasterRecord("x", c)) }
	want := func(when string, is, mayBe bool) {
		t.Helper()
		tables := table.tables.State()
		registered := tables.RegisteredByKey(fsm.Key("c", "x", "a:1"))
		if gotIs, gotMayBe := isReplaced(tables, registered), mayBeReplaced(tables, registered); gotIs != is || gotMayBe != mayBe {
			t.Errorf("%s: isReplaced = %t, mayBeReplaced = %t; want %t, %t", when, gotIs, gotMayBe, is, mayBe)
		}
	}
	master := &fsm.Registration{Cluster: "c", Broker: "x", Addr: "a:1"}
	master.DataVersion.StateVersion = 1
	apply(fsm.RegisterBroker(master))
	want("with an external controller", false, true)

	apply(fsm.ChangeSettings(map[string]string{"enableControllerInNamesrv": "true"}))
	for i, addr := range []string{"a:1", "b:1"} {
		change(masters.Claim{Cluster: "c", Member: masters.GroupMember{ID: int64(i) + 1, Addr: addr, CheckCode: addr}})
	}
	change(masters.Elect{Winner: 1})
	want("after its election", false, false)

	change(masters.Sync{Master: 1, MasterEpoch: 1, SyncEpoch: 1, InSync: []int64{1, 2}})
	change(masters.Elect{Winner: 2, MasterEpoch: 1, SyncEpoch: 2})
	want("after the next election", true, true)
}
