package controller

import (
	"context"
	"time"

	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// A broker that becomes master stores its log end as the start offset of the epoch. If it began the same epoch twice, it
// would overwrite the offset that its slaves use to align their logs, and replication would stop. Every start of the
// elected master therefore sets [masters.Record.Restarted], and only an election gives it a role again. A running
// master must keep its epoch, because a new one can stop replication on older brokers.

// retryTime is longer than the 5 s after which a starting broker repeats its request for a role, with one heartbeat.
const retryTime = 7 * time.Second

// noteStart commits that the elected master is starting, and returns the record that says so.
func (h *Handlers) noteStart(ctx context.Context, record *masters.Record) (*masters.Record, error) {
	return h.update(ctx, record.Name, masters.Restart{MasterEpoch: record.MasterEpoch}, func(now *masters.Record) bool {
		return now != nil && (now.Restarted || now.MasterEpoch > record.MasterEpoch)
	})
}

// noteUnknownGroup must be called when a broker is told that its group has no record. It then registers again, although
// it is running, and a heartbeat may have created the record by then.
func (h *Heartbeats) noteUnknownGroup(c connection) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if c.IsOpen() {
		h.toldUnknown[c.ID()] = h.clock.Now()
	}
}

// isRegistrationOfAStart tells the first request of a broker's start from one of a running broker, or a delayed one.
// Regular heartbeats do not show that: with skipPreOnline or enableSlaveActingMaster, they begin without a role.
func (h *Heartbeats) isRegistrationOfAStart(c connection, m memberKey) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	now, b := h.clock.Now(), h.byMember[m]
	told, wasTold := h.toldUnknown[c.ID()]
	followsPoll := wasTold && now-told < retryTime
	storesMessages := b != nil && b.hasGrown && h.statusOf(b, now).Running
	return !followsPoll && !storesMessages
}

// showsStart reports whether a master that asks for its role has restarted in the present epoch. The record usually
// says so already, but not after the peers' volumes were set back.
func showsStart(record *masters.Record, known map[int64]BrokerStatus) bool {
	master := known[record.Master]
	isRunning := master.Running && master.hasRun(record)
	mayHaveBegunEpoch := master.End.Epoch >= record.MasterEpoch
	return lacksRole(record, known) || !isRunning && mayHaveBegunEpoch
}

// lacksRole reports whether the elected master has restarted. A shrunken log shows that even before it has registered.
func lacksRole(record *masters.Record, known map[int64]BrokerStatus) bool {
	master := known[record.Master]
	return record.Restarted || master.Beating && master.End.Offset < record.Had[record.Master]
}

// mayBeFollowed reports whether a broker may be told to copy the elected master: that master is alive, and has its role.
// A slave cuts its log to that of any process that comes to run at its master's address, even one with an empty store.
func mayBeFollowed(record *masters.Record, known map[int64]BrokerStatus) bool {
	return known[record.Master].Alive && !lacksRole(withBuffers(record, known), known)
}

// IsServed reports whether this peer receives heartbeats from a master of a group that has its role.
func (h *Heartbeats) IsServed(record *masters.Record) bool {
	return mayBeFollowed(record, h.of(record))
}

// masterStatus returns what the peers know about a group. It asks the others unless this one sees the master running.
func (h *Handlers) masterStatus(ctx context.Context, record *masters.Record) map[int64]BrokerStatus {
	if known := h.Heartbeats.of(record); known[record.Master].Running && mayBeFollowed(record, known) {
		return known
	}
	ctx, cancel := leaveTimeToCommit(ctx)
	defer cancel()
	return queryAll(ctx, h.Raft, []string{record.Name})[0]
}

// checkRestart returns an error if no request may decide yet who succeeds a master that has restarted.
func (h *Handlers) checkRestart(ctx context.Context, record *masters.Record, known map[int64]BrokerStatus) error {
	if record.IsInSwitchover() { // the leader ends the switchover with a new epoch
		return refuseElection("the master of " + record.Name + " is being moved")
	}
	if epoch, ok := h.Heartbeats.epochBeforeSetBack(record, known); ok { // the real master may not even be in sync
		h.follow(ctx, record, 0, epoch)
		return refuseElection("the brokers of " + record.Name + " are in a later epoch, so the longest log decides")
	}
	return nil
}

// noteNewProcess must be called for the registration of a broker that is starting. Its log is unknown until its next
// heartbeat, unless it has already sent one over this connection.
func (h *Heartbeats) noteNewProcess(c connection, m memberKey, hasRole bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if b, now := h.byMember[m], h.clock.Now(); b != nil {
		b.hasEnd = b.conn == c.ID() && b.pulse.isBeating(now)
		if !hasRole {
			b.waitsUntil = now + retryTime
		}
	}
}

// noteWait must be called when a starting broker has been refused a role. It stays alive until its next request, whatever
// its timeout, or two brokers could wait for each other forever.
func (h *Heartbeats) noteWait(m memberKey) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if b := h.byMember[m]; b != nil {
		b.timeout, b.waitsUntil = max(b.timeout, retryTime), h.clock.Now()+retryTime
	}
}

// refuseElection refuses an election. A starting broker repeats its request after 5 s.
func refuseElection(why string) error {
	return &masters.Refusal{Code: protocol.ElectMasterFailed, Remark: why}
}

// leaveTimeToCommit limits a query to a third of the request's remaining time. With the WAN profile, the usual timeouts
// for one silent peer and one firewalled broker are longer than a broker waits, so its master could never start.
func leaveTimeToCommit(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Until(deadline)/3)
}
