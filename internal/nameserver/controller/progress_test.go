package controller

import (
	"testing"
	"testing/synctest"

	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

func TestWhatCountsAsReplicated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHeartbeats(t)
		isolated, both := []int64{1}, []int64{1, 2}
		for _, step := range []struct {
			name       string
			epoch      int32
			inSync     []int64
			id, offset int64
			want       int64 // for both brokers
		}{
			{"a former master reports what it will discard", 1, isolated, 2, 100, 0},
			{"the master runs alone", 1, isolated, 1, 80, 0},
			{"the slave is in sync, but has not reported since", 1, both, 1, 90, 0},
			{"the slave lags", 1, both, 2, 70, 70},
			{"it is ahead of the master's last heartbeat", 1, both, 2, 95, 90},
			{"the master restarts with less", 1, both, 1, 10, 90},
			{"the slave leaves the set", 1, isolated, 1, 200, 90},
			{"a new epoch begins", 2, both, 1, 10, 0},
			{"with a shorter log", 2, both, 2, 10, 10},
		} {
			record := &masters.Record{Name: "g", Master: 1, MasterEpoch: step.epoch, InSync: step.inSync,
				Members: []masters.GroupMember{{ID: 1}, {ID: 2}}}
			heartbeat := &heartbeatData{timeout: defaultTimeout, end: protocol.LogEnd{Offset: step.offset}}
			h.alive(openConn(step.id), memberKey{"g", step.id}, heartbeat)
			h.noteReplicated(record, step.id)
			for id, status := range h.of(record) {
				if got := status.replicatedIn(record); got != step.want {
					t.Errorf("%s: broker %d has had %d, want %d", step.name, id, got, step.want)
				}
			}
		}
	})
}
