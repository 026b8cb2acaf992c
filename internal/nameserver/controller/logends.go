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

// election is the facts with what follows from them for each member.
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

// trustedEnd returns how far a member's log is certainly the group's. One that left the in-sync set in an earlier epoch
// can have a tail that the group has replaced since. It still contains what any member of that epoch, or of an earlier
// one, is recorded to have.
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

// orderOfLogs prefers the logs that have all recorded messages which some candidate has kept, and among those, the
// newest. The record alone cannot rank them, because it lags.
func (e election) orderOfLogs(list []candidate) func(a, b candidate) int {
	var kept int64
	for _, c := range list {
		kept = max(kept, c.kept())
	}
	endOf := func(c candidate) protocol.LogEnd {
		if c.inSync { // a slave files an epoch only with its first message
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

// holdersBeyond returns the members that are recorded to have had messages beyond an offset.
func (e election) holdersBeyond(offset int64) []candidate {
	return where(e.members, func(c candidate) bool { return c.recorded > offset })
}

func where(list []candidate, holds func(candidate) bool) []candidate {
	return slices.DeleteFunc(slices.Clone(list), func(c candidate) bool { return !holds(c) })
}

func isDown(c candidate) bool { return !c.up }
