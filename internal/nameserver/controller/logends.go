package controller

import (
	"cmp"
	"slices"

	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// candidate is a member of a group, as an election sees it. decide.go explains its three log ends.
type candidate struct {
	masters.GroupMember
	BrokerStatus // End is the reported end, if HasEnd is set

	recorded, trusted int64
	inSync, up        bool
}

// election combines the inputs of a decision with the values derived from them for each member.
type election struct {
	electionFacts
	members []candidate
}

func newElection(f electionFacts) election {
	e := election{electionFacts: f}
	for _, m := range f.record.Members {
		status := f.known[m.ID]
		if f.request.isFromMaster(f.record) && m.ID == f.record.Master { // other peers may only know its previous process
			status.Alive, status.Stopping, status.HasEnd = true, false, status.Beating
		}
		e.members = append(e.members, candidate{
			GroupMember: m, BrokerStatus: status, recorded: f.record.Had[m.ID],
			inSync: f.record.IsInSync(m.ID), up: status.isUp(),
		})
	}
	for i, c := range e.members {
		e.members[i].trusted = e.trustedEnd(c)
	}
	return e
}

// trustedEnd returns the offset up to which a member's log certainly matches the group's. A member that left the in-sync
// set in an earlier epoch may have a divergent tail. Its log is trusted only up to the highest recorded offset that a
// member of the same or an earlier epoch still holds.
func (e election) trustedEnd(c candidate) int64 {
	if c.inSync || c.End.Epoch >= e.record.MasterEpoch {
		return c.End.Offset
	}
	var common int64
	for _, other := range e.members {
		if other.End.Epoch <= c.End.Epoch {
			common = max(common, other.kept())
		}
	}
	return min(c.End.Offset, common)
}

// kept returns how much of its recorded log a member still has.
func (c candidate) kept() int64 { return min(c.End.Offset, c.recorded) }

// orderOfLogs returns a comparison that prefers logs containing every recorded message that some candidate still holds,
// and then the later epoch and offset. Recorded offsets alone cannot rank the logs, because they lag.
func (e election) orderOfLogs(list []candidate) func(a, b candidate) int {
	var kept int64
	for _, c := range list {
		kept = max(kept, c.kept())
	}
	endOf := func(c candidate) protocol.LogEnd {
		if c.inSync { // a slave's log shows a new epoch only once it has replicated a message in that epoch
			c.End.Epoch = max(c.End.Epoch, e.record.MasterEpoch)
		}
		return c.End
	}
	return func(a, b candidate) int {
		return cmp.Or(cmp.Compare(min(a.trusted, kept), min(b.trusted, kept)), endOf(a).Compare(endOf(b)))
	}
}

// member returns the zero value if the group has no such member.
func (e election) member(id int64) (c candidate) {
	if found := where(e.members, func(m candidate) bool { return m.ID == id }); len(found) > 0 {
		c = found[0]
	}
	return c
}

// holdersBeyond returns the members whose recorded offset exceeds the given one.
func (e election) holdersBeyond(offset int64) []candidate {
	return where(e.members, func(c candidate) bool { return c.recorded > offset })
}

func where(list []candidate, holds func(candidate) bool) []candidate {
	return slices.DeleteFunc(slices.Clone(list), func(c candidate) bool { return !holds(c) })
}

func isDown(c candidate) bool { return !c.up }
