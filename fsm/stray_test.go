package fsm

import "testing"

func TestStrayBroker(t *testing.T) {
	member := func(id int64, addr string, epoch int64) *Registration {
		return reg("x", id, addr, version(epoch, 1, 1))
	}
	inOtherCluster := member(0, "S", 0)
	inOtherCluster.Cluster = "other"
	for name, tc := range map[string]struct {
		slaveEpoch int64
		r          *Registration
		want       string
	}{
		"at a new address":                       {3, member(0, "S", 0), "0=A 2=B"},
		"in another cluster":                     {3, inOtherCluster, "0=A 2=B"},
		"with a slave's ID":                      {3, member(2, "S", 0), "0=A 2=B"},
		"at a slave's address":                   {3, member(0, "B", 0), "0=A"},
		"version 8":                              {3, reg("x", 0, "S", version(0, 1, 1), atLevel(8)), "0=S 2=B"},
		"the master leaves controller mode":      {3, member(0, "A", 0), "0=A 2=B"},
		"promoted slave with split registration": {0, member(0, "B", 0), "0=B"},
	} {
		for _, isJournaled := range []bool{false, true} {
			w := newWorld(t)
			w.register(member(0, "A", 3))
			w.register(member(2, "B", tc.slaveEpoch))
			command := RegisterBroker(tc.r)
			if isJournaled {
				command = ReplayJournal([]JournalEntry{{Encoded: command.Encode(Level), Since: w.index}})
			}
			w.apply(command)
			if got := w.members("x"); got != tc.want {
				t.Errorf("%s (journaled: %t): members are %s, want %s", name, isJournaled, got, tc.want)
			}
		}
	}
}

// A refused registration enters a journal if it removes its sender from the group.
func TestStrayBrokerLeavesMasterInJournal(t *testing.T) {
	late := func(addr string, epoch int64) JournalEntry {
		l, err := DecodeJournalEntry(RegisterBroker(reg("x", 0, addr, version(epoch, 1, 1), atLevel(10))).Encode(Level), 0)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	master, stray := late("A", 3), late("S", 0)
	if stray.Replaces(master, true) {
		t.Error("the stray broker's entry replaces the master's")
	}
	if !master.Replaces(stray, true) {
		t.Error("the master's entry does not replace the stray broker's")
	}
}
