package controller

import (
	"math"

	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// A crash can cut a broker's log, and the in-sync set does not show that. Each peer therefore notes how far the logs of
// all in-sync brokers had reached. The notes are not in the Raft log, because they change with every heartbeat.

// noteReplicated must be called after a member's heartbeat has been recorded.
func (h *Heartbeats) noteReplicated(record *masters.Record, id int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	sender := h.byMember[memberKey{record.Name, id}]
	if sender == nil {
		return
	}
	sender.inSyncEpoch = 0
	if !record.IsInSync(id) || len(record.InSync) < 2 {
		return
	}
	sender.inSyncEpoch = record.MasterEpoch

	shortest := int64(math.MaxInt64)
	for _, id := range record.InSync {
		b := h.byMember[memberKey{record.Name, id}]
		if b == nil || b.inSyncEpoch != record.MasterEpoch {
			return // a former master may have reported messages that it has discarded since
		}
		shortest = min(shortest, b.end.Offset)
	}
	for _, id := range record.InSync {
		b := h.byMember[memberKey{record.Name, id}]
		if b.replicated.Epoch != record.MasterEpoch || b.replicated.Offset < shortest {
			b.replicated = protocol.LogEnd{Epoch: record.MasterEpoch, Offset: shortest}
		}
	}
}

// replicatedIn returns the offset up to which a broker is known to have had the present master's log, or 0.
func (s BrokerStatus) replicatedIn(record *masters.Record) int64 {
	if s.Replicated.Epoch != record.MasterEpoch {
		return 0
	}
	return s.Replicated.Offset
}

func (s BrokerStatus) hasShrunk(record *masters.Record) bool {
	return s.End.Offset < s.replicatedIn(record)
}

// hasLostMessages reports whether the master of a group has restarted with less than it had replicated. A shorter log
// alone does not prove that, because the note can be from a deleted group of the same name.
func hasLostMessages(record *masters.Record, known map[int64]BrokerStatus) bool {
	master := known[record.Master]
	return master.Alive && !master.hasFinishedStart(record) && master.hasShrunk(record)
}
