package controller

import (
	"slices"
	"time"

	"namesrv/fsm/masters"
)

// retryTime is longer than the 5 s after which a starting broker repeats its request for a role, with one heartbeat.
const retryTime = 7 * time.Second

// noteWait must be called when a starting broker has been told to wait. It stays alive until its next request, whatever
// its timeout, or two brokers could wait for each other forever.
func (h *Heartbeats) noteWait(record *masters.Record, id int64, cause WaitCause) {
	h.mu.Lock()
	defer h.mu.Unlock()
	b := h.byMember[memberKey{record.Name, id}]
	if b == nil {
		return
	}
	b.waitsIn, b.waitsUntil, b.timeout = record.MasterEpoch, h.clock.Now()+retryTime, max(b.timeout, retryTime)
	if cause == LaterEpoch {
		b.doubtedIn = record.MasterEpoch
	}
}

// noteRole notes whether a member's heartbeat shows that it runs as the master. A growing log proves that. Regular
// heartbeats do not if the master may be waiting for a member with a later epoch, because some brokers send them meanwhile.
func (h *Heartbeats) noteRole(record *masters.Record, id int64, isUnclean bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	master := h.byMember[memberKey{record.Name, id}]
	if id != record.Master || master == nil || !master.pulse.isSteady() {
		return
	}
	isAhead := func(m masters.GroupMember) bool {
		b := h.byMember[memberKey{record.Name, m.ID}]
		return b != nil && !record.IsInSync(m.ID) && b.end.Epoch > record.MasterEpoch
	}
	mayWait := !isUnclean && slices.ContainsFunc(record.Members, isAhead) // unclean elections never wait
	if master.hasGrown {
		master.doubtedIn = 0
	}
	if master.hasGrown || !mayWait {
		master.ranIn = record.MasterEpoch
	}
}

// hasRun reports whether the master is known to have had its role in the present epoch. One peer's doubt overrides
// the others, which may not have heard of the later epoch.
func (s BrokerStatus) hasRun(record *masters.Record) bool {
	return s.RanIn == record.MasterEpoch && s.DoubtedIn != record.MasterEpoch
}

// isMasterWaiting reports whether the master of a group has restarted, and may not be elected again yet. No slave may
// follow it, because that slave would cut its own log. A delayed heartbeat can make this true for a moment, so the
// leader does not replace the master for it: only a starting broker's request does.
func isMasterWaiting(record *masters.Record, known map[int64]BrokerStatus) bool {
	master := known[record.Master]
	return master.wasToldToWait(record) || hasLostMessages(record, known)
}

func (s BrokerStatus) wasToldToWait(record *masters.Record) bool {
	return s.Alive && s.WaitsIn == record.MasterEpoch
}

// hasFinishedStart is stricter than Running. With skipPreOnline or enableSlaveActingMaster, a broker sends regular
// heartbeats even while it has no role.
func (s BrokerStatus) hasFinishedStart(record *masters.Record) bool {
	return s.Running && s.hasRun(record) && !s.wasToldToWait(record)
}

// IsServed reports whether this peer receives heartbeats from a master of a group, and sees no sign that it waits.
func (h *Heartbeats) IsServed(record *masters.Record) bool {
	master := h.of(record)[record.Master]
	return master.Alive && !master.wasToldToWait(record) && !master.hasShrunk(record)
}
