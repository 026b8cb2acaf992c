package controller

import (
	"slices"

	"namesrv/fsm/masters"
)

// A member can report a later epoch than the group's record. Either its store comes from another group, or the peers'
// data directories were restored from an older copy ("set back") and it has the newest messages. The Raft log cannot
// tell which, because it was restored too. The peers rely on what they have seen since they started, or else an admin.

// noteRole notes whether a member's heartbeat shows that it runs as the master. A growing log proves that. Regular
// heartbeats do not beside a member with a later epoch, because some brokers send them while they have no role yet.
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
	hasRival := !isUnclean && slices.ContainsFunc(record.Members, isAhead) // unclean elections never wait
	if master.hasGrown || !hasRival && !record.Restarted {
		master.ranIn = record.MasterEpoch
	}
}

// hasRun reports whether the master is known to have had its role in the present epoch.
func (s BrokerStatus) hasRun(record *masters.Record) bool {
	return s.RanIn == record.MasterEpoch
}

// aheadOfRecord returns the out-of-sync members, running or not, whose reported epoch is later than the record's and
// whose log is ahead of every in-sync member's. They matter only after a master's restart: a failover ignores them.
func (e election) aheadOfRecord() []candidate {
	if !e.record.Restarted || e.known[e.record.Master].hasRun(e.record) || e.record.IsInSwitchover() {
		return nil
	}
	return where(e.members, func(c candidate) bool {
		hasAsMuch := func(other candidate) bool { return other.inSync && other.End.Compare(c.End) >= 0 }
		isLater := c.End.Epoch > e.record.MasterEpoch && c.End.Epoch <= masters.MaxForeignEpoch
		return isLater && !slices.ContainsFunc(e.members, hasAsMuch)
	})
}

// epochBeforeSetBack returns the epoch that a group had reached before the peers' volumes were set back, if they were.
// Only in-sync brokers count, because any other may have its epoch from another group.
func (h *Heartbeats) epochBeforeSetBack(record *masters.Record, known map[int64]BrokerStatus) (epoch int32, ok bool) {
	wasAhead := func(m masters.GroupMember) bool {
		return h.beganAbove(memberKey{record.Name, m.ID}, record.MasterEpoch)
	}
	epoch = highestLaterEpoch(record, known)
	return epoch, epoch != 0 && slices.ContainsFunc(alive(record.Candidates(false), known), wasAhead)
}

// highestLaterEpoch returns the highest epoch above the record's that a member has reported, or 0.
func highestLaterEpoch(record *masters.Record, known map[int64]BrokerStatus) (epoch int32) {
	for _, s := range known {
		if s.End.Epoch > record.MasterEpoch && s.End.Epoch <= masters.MaxForeignEpoch {
			epoch = max(epoch, s.End.Epoch)
		}
	}
	return epoch
}

// beganAbove reports whether a broker was beyond an epoch already when this peer first heard it.
func (h *Heartbeats) beganAbove(m memberKey, epoch int32) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	b := h.byMember[m]
	return b != nil && b.firstEpoch > epoch
}
