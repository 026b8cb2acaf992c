package fsm

import (
	"cmp"
	"testing"

	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

func atLevel(level int) func(*Registration) {
	return func(r *Registration) { r.Version = uint32(level) }
}

func TestReturningMasterKeepsClosedTopics(t *testing.T) {
	for _, tc := range []struct {
		level       int
		isJournaled bool
		perm, want  int32
	}{
		{7, false, 0, 6}, {7, true, 0, 6}, {7, false, 6, 6},
		{8, false, 0, 0}, {8, true, 0, 0}, {8, false, 6, 6}, {8, false, 7, 7},
	} {
		w := newWorldAt(t, 11) // at level 12, request 217 declares an LMQ
		master := reg("x", 0, "A", topics("TBW102", "x"), perms(tc.perm), atLevel(tc.level))
		w.register(master)
		w.register(reg("x", 1, "B"))
		w.apply(RegisterTopic("%LMQ%q", []protocol.QueueData{{BrokerName: "x", Read: 1, Write: 1, Perm: tc.perm}}))
		w.apply(WipeWrite("x"))
		w.remove(master)
		command := RegisterBroker(master)
		if tc.isJournaled {
			command = ReplayJournal([]JournalEntry{{Encoded: atVersion(command, cmp.Or(command.message.Version, 11)).Encode(Level), Since: w.index}})
		}
		w.apply(command)
		for _, topic := range []string{"TBW102", "x", "%LMQ%q"} {
			if got := w.perm(topic, "x"); got != tc.want {
				t.Errorf("%+v: %s has permission %d", tc, topic, got)
			}
		}
	}
}

func TestReturningMasterKeepsOpenedTopics(t *testing.T) {
	for level, want := range map[int]int32{9: 4, 10: 6} {
		w, master := newWorldAt(t, 11), reg("x", 0, "A", atLevel(level)) // at level 12, request 217 declares an LMQ
		w.register(master)
		w.register(reg("x", 1, "B"))
		w.register(reg("x", 0, "A", topics("%LMQ%q"), perms(4), atLevel(level)))
		w.apply(RegisterTopic("%LMQ%q", []protocol.QueueData{{BrokerName: "x", Read: 1, Write: 1, Perm: 6}}))
		w.remove(master)
		w.register(master)
		if got := w.perm("%LMQ%q", "x"); got != want {
			t.Errorf("level %d: permission %d, want %d", level, got, want)
		}
	}
}

func TestLateSlaveRegistration(t *testing.T) {
	slave := func(id, epoch int64) *Registration { return reg("x", id, "B", version(epoch, 1, 1), atLevel(8)) }
	late := slave(2, 1)
	registerMaster := func(addr string, epoch int64) func(*world) {
		return func(w *world) { w.register(reg("x", 0, addr, version(epoch, 2, 2), atLevel(8))) }
	}
	beginSwitchover := func(w *world) {
		w.change("x", masters.Sync{Master: 2, MasterEpoch: 2, SyncEpoch: 3, InSync: []int64{1, 2}})
		w.change("x", masters.Plan{Winner: 1, MasterEpoch: 2, SyncEpoch: 4})
	}
	for name, tc := range map[string]struct {
		before func(*world)
		r      *Registration
		want   string
	}{
		"after the election":          {nil, late, "0=B"},
		"after registering as master": {registerMaster("B", 2), late, "0=B"},
		"version 7":                   {nil, reg("x", 2, "B", version(1, 1, 1), atLevel(7)), "2=B"},
		"without a controller":        {nil, slave(2, 0), "2=B"},
		"in the current epoch":        {nil, slave(2, 2), "2=B"},
		"with another ID":             {nil, slave(5, 1), "5=B"},
		"after its removal":           {func(w *world) { w.remove(late) }, late, "2=B"},
		"another master is routed":    {registerMaster("A", 0), late, "0=A 2=B"},
		"in a handover":               {beginSwitchover, late, "2=B"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newElectedGroup(t)
			if tc.before != nil {
				tc.before(w)
			}
			if res := w.register(tc.r); res.Code != protocol.Success || res.Conflict || w.members("x") != tc.want {
				t.Fatalf("%+v: members are %s, want %s", res, w.members("x"), tc.want)
			}
			if w.registrationOf(tc.r).LogIndex != w.index {
				t.Error("the registration does not cancel a pending removal")
			}
		})
	}
}
