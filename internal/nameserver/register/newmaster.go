package register

import (
	"context"
	"time"

	"namesrv/fsm"
)

const (
	switchoverLimit = 10 * time.Second      // how long the response to a master that has stepped down waits for the election
	newMasterLimit  = 2 * time.Second       // how long the response to a slave waits for its new master
	newMasterPoll   = 10 * time.Millisecond // time between two looks at the tables

	// A broker sends its registrations and heartbeats on brokerThreads threads. That many peers that hold back their
	// answers stop its heartbeats, so they wait only shortSwitchoverLimit: less than the leader waits for the old master.
	brokerThreads        = 4
	shortSwitchoverLimit = time.Second

	// maxWaitingSlaves keeps most workers free for other requests. Further slaves get their responses at once.
	maxWaitingSlaves = 256
)

// awaitNewMaster delays the response to a slave until its new master is elected, and has registered in its role.
//
// A slave connects to the master as soon as it has the response. A broker that is just becoming master closes such a connection,
// and the slave tries again only after 5 s. The connection can also cause an exception in ReplicasManager.changeToMaster of
// RocketMQ 5.5.0. That broker has then stored the new epoch, so it stays a slave and ignores all further notices of this election.
// A response without the master is no alternative, because the slave asks again only after 30 s.
func (h *Handlers) awaitNewMaster(ctx context.Context, who brokerID) {
	if h.IsOverlay() { // a broker uses the first response, and the majority may be waiting to give a better one
		limit := newMasterLimit + time.Second
		if record := h.Tables.State().MasterRecord(who.broker); record != nil && record.MasterAddr() == who.addr {
			limit += h.switchoverWait()
		}
		h.holdResponse(ctx, limit, func() bool { return who.id != 0 && !hasCurrentMaster(h.State(), who) })
		return
	}
	h.holdResponse(ctx, h.switchoverWait(), func() bool { return hasSteppedDown(h.State(), who) })
	h.holdResponse(ctx, newMasterLimit, func() bool { return h.isAheadOfMaster(h.State(), who) })
}

// switchoverWait returns how long to hold back the response to a master that has stepped down. Without heartbeats, the leader
// would take it for hung, and elect its successor without comparing their logs.
func (h *Handlers) switchoverWait() time.Duration {
	if len(h.Raft.KnownMembers()) >= brokerThreads {
		return shortSwitchoverLimit
	}
	return switchoverLimit
}

// holdResponse waits while isEarly returns true, for at most the given time.
func (h *Handlers) holdResponse(ctx context.Context, limit time.Duration, isEarly func() bool) {
	if !isEarly() {
		return
	}
	defer h.waitingSlaves.Add(-1)
	if h.waitingSlaves.Add(1) > maxWaitingSlaves {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	poll := time.NewTicker(newMasterPoll)
	defer poll.Stop()
	for isEarly() {
		select {
		case <-poll.C:
		case <-ctx.Done():
			return
		}
	}
}

// hasSteppedDown reports whether the old master of a switchover that is under way registers as a slave.
func hasSteppedDown(state *fsm.State, who brokerID) bool {
	record := state.MasterRecord(who.broker)
	return who.id != 0 && record.IsInSwitchover() && record.MasterAddr() == who.addr
}

// isAheadOfMaster reports whether a slave of our controller has registered with a higher epoch than its master, or
// before a master that is starting.
func (h *Handlers) isAheadOfMaster(state *fsm.State, who brokerID) bool {
	record := state.MasterRecord(who.broker)
	if record == nil || !record.HasVerified(who.addr) {
		return false
	}
	if _, _, isRouted := state.Master(who.cluster, who.broker, who.addr, who.id); isRouted {
		return !hasCurrentMaster(state, who)
	}
	isSlave := who.id != 0 && who.addr != record.MasterAddr()
	return isSlave && h.elections.Heartbeats.IsServed(record)
}

// hasCurrentMaster reports whether the master of a slave has registered, at least in the epoch of the slave.
func hasCurrentMaster(state *fsm.State, who brokerID) bool {
	addr, _, ok := state.Master(who.cluster, who.broker, who.addr, who.id)
	slave := state.Registered(who.cluster, who.broker, who.addr)
	return ok && (slave == nil || slave.DataVersion.StateVersion <= state.Registered(who.cluster, who.broker, addr).DataVersion.StateVersion)
}
