package controller

import (
	"testing"
	"testing/synctest"
	"time"

	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// TestWhatAMemberHasHad plays the same heartbeats to one peer, and to two peers that hear one broker each.
func TestWhatAMemberHasHad(t *testing.T) {
	alone, both := []int64{1}, []int64{1, 2}
	steps := []struct {
		name          string
		epoch         int32
		inSync        []int64
		id            int64
		filed         int32 // epoch of the heartbeat
		offset        int64
		master, slave int64 // what they have had afterwards
	}{
		{"a former master reports what it will discard", 2, alone, 2, 1, 900, 0, 0},
		{"a new master may report its end as a slave", 2, alone, 1, 1, 55, 0, 0},
		{"the master runs alone", 2, alone, 1, 2, 80, 80, 0},
		{"the slave is in sync, but has not reported since", 2, both, 1, 2, 100, 0, 0},
		{"the slave has half a message", 2, both, 2, 2, 90, 80, 80},
		{"it is ahead of the master's last heartbeat", 2, both, 2, 2, 150, 100, 100},
		{"the master restarts with less", 2, both, 1, 2, 10, 100, 100},
		{"the slave leaves the set", 2, alone, 1, 2, 200, 200, 150},
		{"an epoch begins that nobody files", 3, both, 1, 2, 10, 0, 0},
		{"the slave may still have its tail", 3, both, 2, 2, 900, 0, 0},
		{"the master has had time to take its role", 3, both, 1, 2, 20, 0, 0},
		{"and so has the slave", 3, both, 2, 2, 20, 20, 20},
	}
	for _, isSplit := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			peers := map[int64]*Heartbeats{1: newTestHeartbeats(t), 2: newTestHeartbeats(t)}
			if !isSplit {
				peers[2] = peers[1]
			}
			for _, step := range steps {
				time.Sleep(time.Second) // advances the simulated clock
				record := &masters.Record{Name: "g", Master: 1, MasterEpoch: step.epoch, InSync: step.inSync,
					Members: []masters.GroupMember{{ID: 1}, {ID: 2}}}
				heartbeat := &heartbeatData{timeout: time.Minute, end: protocol.LogEnd{Epoch: step.filed, Offset: step.offset}}
				peers[step.id].alive(openConn(step.id), memberKey{"g", step.id}, heartbeat)
				peers[step.id].noteProgress(record, step.id)

				known := make(map[int64]BrokerStatus)
				for _, h := range peers {
					for id, s := range h.of(record) {
						known[id] = known[id].with(statusOf(s.message(id)))
					}
				}
				if had := withBuffers(record, known).Had; had[1] != step.master || had[2] != step.slave {
					t.Errorf("split %t: %s: got %v, want %d and %d", isSplit, step.name, had, step.master, step.slave)
				}
			}
		})
	}
}
