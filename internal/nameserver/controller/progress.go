package controller

import (
	"math"
	"slices"
	"time"

	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// A crash can cut a broker's log, and the in-sync set does not show that. [masters.Record.Had] does, but logging every
// heartbeat would wear out the disks. Each peer therefore buffers what it hears, and progresslog.go commits the buffers.

// maxEnds covers a slave that lags by far more than the 15 s after which it leaves the in-sync set.
const maxEnds = 64

// reportedEnds are the highest offsets that a member has reported for the group's log in one master epoch.
type reportedEnds struct {
	epoch   int32
	offsets []int64 // ascending; statuses share them, so they must not change in place
}

// with combines what two peers have heard.
func (e reportedEnds) with(other reportedEnds) reportedEnds {
	switch {
	case e.epoch > other.epoch:
		return e
	case e.epoch < other.epoch:
		return other
	}
	offsets := slices.Concat(e.offsets, other.offsets)
	slices.Sort(offsets)
	return reportedEnds{e.epoch, slices.Compact(offsets)}
}

// highestUpTo returns the highest offset of the record's epoch that does not exceed a limit, or 0.
func (e reportedEnds) highestUpTo(limit int64, record *masters.Record) int64 {
	for _, offset := range slices.Backward(e.offsets) {
		if offset <= limit && e.epoch == record.MasterEpoch {
			return offset
		}
	}
	return 0
}

// replicatedEnd returns the highest end of the master that all in-sync members have reached, or 0.
func replicatedEnd(record *masters.Record, endsOf func(id int64) reportedEnds) int64 {
	reached := int64(math.MaxInt64)
	for _, id := range record.InSync {
		reached = min(reached, endsOf(id).highestUpTo(math.MaxInt64, record))
	}
	return endsOf(record.Master).highestUpTo(reached, record)
}

// progressBuffer is what one peer has heard about a member's log.
type progressBuffer struct {
	ends       reportedEnds
	since      time.Duration   // of its first heartbeat in the epoch of ends
	replicated protocol.LogEnd // see BrokerStatus.Replicated
}

// add notes the end of a member's log. A slave needs two, because the newest can be ahead of its master's last heartbeat.
func (p *progressBuffer) add(end protocol.LogEnd, record *masters.Record, id int64, now time.Duration) {
	epoch, keep, roleChange := record.MasterEpoch, 2, beatTime
	if id == record.Master {
		keep = maxEnds
	}
	if len(record.InSync) == 1 { // no report of a slave shows yet that the master has learned of its election
		roleChange = RoleChangeLimit
	}
	if p.ends.epoch != epoch {
		p.ends, p.since = reportedEnds{epoch: epoch}, now
	}
	// A new master may have reported this end as a slave, and a former one before it cut its tail. The epoch does not
	// always show that the change is over, because brokers file it only if their log has grown.
	mayBeInOldRole := record.IsInSync(id) && end.Epoch != epoch && now-p.since < roleChange
	offsets := p.ends.offsets
	if isHigher := len(offsets) == 0 || end.Offset > offsets[len(offsets)-1]; isHigher && !mayBeInOldRole {
		p.ends.offsets = append(offsets[max(0, len(offsets)+1-keep):], end.Offset)
	}
}

// noteProgress must be called after a member's heartbeat has been recorded.
func (h *Heartbeats) noteProgress(record *masters.Record, id int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	sender := h.byMember[memberKey{record.Name, id}]
	if hasCopy := sender != nil && (record.IsInSync(id) || sender.isCatchingUp(record)); !hasCopy {
		return
	}
	sender.progress.add(sender.end, record, id, h.clock.Now())

	end := replicatedEnd(record, func(id int64) reportedEnds {
		if b := h.byMember[memberKey{record.Name, id}]; b != nil {
			return b.progress.ends
		}
		return reportedEnds{}
	})
	if end == 0 || len(record.InSync) == 1 { // what a master has alone must no longer count once a slave joins
		return
	}
	for _, id := range record.InSync {
		p := &h.byMember[memberKey{record.Name, id}].progress
		p.replicated = maxEnd(p.replicated, protocol.LogEnd{Epoch: record.MasterEpoch, Offset: end})
	}
}

// isCatchingUp reports whether a member outside the in-sync set has a copy of the master's log: it has the master's epoch,
// or is copying the earlier ones.
func (b *heartbeat) isCatchingUp(record *masters.Record) bool {
	return b.end.Epoch == record.MasterEpoch || (b.end.Epoch < record.MasterEpoch && b.hasGrown)
}

func maxEnd(a, b protocol.LogEnd) protocol.LogEnd {
	if a.Compare(b) < 0 {
		return b
	}
	return a
}

// progressOf combines the buffers of a group. It also covers members whose heartbeats reach different peers.
func progressOf(record *masters.Record, known map[int64]BrokerStatus) masters.Progress {
	had := make(masters.Offsets)
	replicated := replicatedEnd(record, func(id int64) reportedEnds { return known[id].Ends })
	mastersEnd := known[record.Master].Ends.highestUpTo(math.MaxInt64, record)
	for id, s := range known {
		if had[id] = replicated; !record.IsInSync(id) { // a log that is longer than the master's is no copy of it
			had[id] = min(replicated, s.Ends.highestUpTo(mastersEnd, record))
		}
		if s.Replicated.Epoch == record.MasterEpoch {
			had[id] = max(had[id], s.Replicated.Offset)
		}
	}
	return masters.Progress{SyncEpoch: record.SyncEpoch, Had: had}
}

// withBuffers returns a record as it will be once the buffers are committed. Every decision reads such a record.
func withBuffers(record *masters.Record, known map[int64]BrokerStatus) *masters.Record {
	return record.WithProgress(progressOf(record, known))
}
