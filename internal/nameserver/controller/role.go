package controller

import (
	"slices"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/masters"
)

// This file decides a broker's role from RoleFacts, and does no I/O of its own. internal/nameserver/DESIGN.md states the rule.
// The order of the conditions matters, because some facts require a query to other peers.

const (
	// RoleChangeLimit is how long a broker may keep registering in its old role. Brokers poll their role every 5 s.
	RoleChangeLimit = 15 * time.Second

	// resumeLimit is how long a replaced master has to send a heartbeat again. A restarted broker repeats its first
	// registration after 10 s.
	resumeLimit = 5 * time.Second
)

// RoleDecision says how to treat a registration, given what the tables do not show: heartbeats, probes and time.
type RoleDecision uint8

// The decisions of [DecideRole].
const (
	ByEpoch          RoleDecision = iota // the tables decide
	StaysSlave                           // the elected master really runs as a slave
	MayBeResuming                        // a replaced master is refused until it has had time to send a heartbeat
	StaysOut                             // a replaced master that is not registered is ignored
	LeftController                       // a member has left controller mode, so its last epoch no longer counts
	ReplacesRival                        // a broker without an epoch takes the ID from an elected broker
	ElectedElsewhere                     // the master record follows a master with a later epoch
	Contradicted                         // a master with a later epoch is ignored
)

// DecideRole returns the decision on a decoded registration, and the epoch to store for it.
func DecideRole(f *RoleFacts) (d RoleDecision, epoch int64) {
	epoch = f.DataVersion.StateVersion
	isNew := f.hasElected() && f.tables().Registered(f.Cluster, f.Broker, f.Addr) == nil // before other peers can accept it
	switch hasLeft := hasLeftController(f); {
	case f.record != nil && f.tables().IsLateSlave(f.Registration) && (f.timeAsLateSlave() > RoleChangeLimit || EpochOf(f) == 0):
		return StaysSlave, epoch
	case hasLeft && isTooEarlyToLeave(f):
		d, epoch = MayBeResuming, max(int64(f.record.MasterEpoch)-1, 1)
	case hasLeft:
		d, epoch = LeftController, 0
	case epoch == 0 && f.ID == 0:
		epoch = EpochOf(f) // heartbeats may have resumed while the body was decoded
	}
	switch {
	case isNew && isReplacedMaster(f, epoch):
		return StaysOut, epoch
	case epoch == 0 && mayReplaceRival(f):
		return ReplacesRival, 0
	case f.ID == 0 && f.hasElected() && epoch > int64(f.record.MasterEpoch) && !f.isIsolated:
		return judgeLaterEpoch(f, epoch), epoch
	}
	return d, epoch
}

// EpochOf returns the state version that a broker should have sent, or 0 if it does not use this controller. It prefers
// the master record to the epoch in the heartbeats, which lags behind a role change and can differ between peers.
func EpochOf(f *RoleFacts) int64 {
	if !f.isMember(f.Addr) {
		return 0
	}
	known, hasEpoch := f.here(), func(l *fsm.RegisteredBroker) bool { return l.DataVersion.StateVersion != 0 }
	if !f.status(known, f.Addr).Alive && !f.isIsolated && f.hasRouted(hasEpoch) {
		known = f.anywhere() // controllerAddr may not list this peer
	}
	own, epoch := f.status(known, f.Addr), int64(f.record.MasterEpoch)
	claimsMaster, isElected := f.ID == 0, f.Addr == f.record.MasterAddr()
	hasLiveRival := claimsMaster && known[f.record.Master].Alive // a paused master can register before its next heartbeat
	switch {
	case !own.Alive && !hasLiveRival:
		return 0
	case own.End.Epoch > f.record.MasterEpoch: // the record is behind; see judgeLaterEpoch
		return int64(own.End.Epoch)
	case claimsMaster == isElected:
		return epoch
	case f.isIsolated && own.End.Epoch == f.record.MasterEpoch: // its role may come from a later election
		return 0
	case f.isIsolated && !own.Alive: // the overlay lets an equal epoch win
		return max(epoch-1, 0)
	case claimsMaster: // its role predates the election
		return max(epoch-1, 1)
	}
	return max(epoch-1, 0)
}

// hasLeftController reports whether a member registers as master although neither it nor the elected master sends
// heartbeats. A broker keeps its last epoch in topics.json, and would otherwise be refused as a replaced master. An
// isolated or just started peer only upholds an earlier decision.
func hasLeftController(f *RoleFacts) bool {
	if f.ID != 0 || !f.hasElected() || !f.isMember(f.Addr) {
		return false
	}
	if f.Addr == f.record.MasterAddr() || f.DataVersion.StateVersion > int64(f.record.MasterEpoch) || f.hasHeartbeats(f.Addr) {
		return false
	}
	routed := f.stored().MasterOf(f.Cluster, f.Broker)
	hadLeft := routed != nil && routed.Addr == f.Addr && routed.DataVersion.StateVersion == 0
	return hadLeft || !f.isIsolated && !f.status(f.anywhere(), f.Addr).Alive && !f.hasLiveMaster()
}

// isTooEarlyToLeave reports whether a replaced master may only have been paused. Its registration cannot wait for the
// heartbeat, because both need the same threads of the broker. Without another member in the routes, the tables accept
// it in either case.
func isTooEarlyToLeave(f *RoleFacts) bool {
	if f.isIsolated {
		return false
	}
	isRecent := f.timeAsLateMaster() < resumeLimit // also starts the clock for a routed master, which may restart later
	own := f.tables().Registered(f.Cluster, f.Broker, f.Addr)
	return isRecent && (own == nil || own.ID != 0) && slices.ContainsFunc(f.record.Members, func(m masters.GroupMember) bool {
		return m.Addr != f.Addr && f.tables().Registered(f.Cluster, f.Broker, m.Addr) != nil && !f.hasExited(m.ID)
	})
}

// isReplacedMaster reports whether the tables would refuse a member as a replaced master. Logging that refusal could
// remove the broker after another peer, which has been running for longer, has found that it left controller mode.
func isReplacedMaster(f *RoleFacts, epoch int64) bool {
	isUnelected := f.ID == 0 && f.isMember(f.Addr) && f.Addr != f.record.MasterAddr()
	return isUnelected && epoch > 0 && epoch <= int64(f.record.MasterEpoch) && !f.isIsolated &&
		f.hasRouted(func(l *fsm.RegisteredBroker) bool { return l.Addr != f.Addr })
}

// mayReplaceRival reports whether a registration only appears to come from a stray broker; see
// [fsm.State.ElectedRival]. Either its sender does use this controller, or its rival used it and is down.
func mayReplaceRival(f *RoleFacts) bool {
	withoutEpoch := *f.Registration
	withoutEpoch.DataVersion.StateVersion = 0
	rival := f.tables().ElectedRival(&withoutEpoch)
	switch {
	case rival == nil:
		return false
	case f.hasHeartbeats(f.Addr):
		return true
	case f.isIsolated || !f.isMember(rival.Addr): // this peer cannot tell whether the rival is alive
		return false
	}
	isStale := f.DataVersion.StateVersion > rival.DataVersion.StateVersion
	hasExited := slices.ContainsFunc(f.record.Members, func(m masters.GroupMember) bool {
		return m.Addr == rival.Addr && f.hasExited(m.ID) // after a timeout, it may only be paused
	})
	isSafe := f.ID != 0 || isStale || hasExited // only a master acknowledges messages
	return isSafe && !f.hasHeartbeatsAnywhere(rival.Addr) && f.failsProbe(rival)
}

// judgeLaterEpoch decides on a master whose epoch is above the record. After the peers' volumes were set back, it is
// right. But if a peer has seen its epoch rise, an old controller is still running after a migration, and may have
// elected a broker that lacks messages.
func judgeLaterEpoch(f *RoleFacts, epoch int64) RoleDecision {
	if !f.isMember(f.Addr) && !f.hasRouted(func(l *fsm.RegisteredBroker) bool { return f.isMember(l.Addr) }) {
		return ByEpoch // the record belongs to earlier brokers with the same name
	}
	sender, isKnown := memberAt(f.record, f.Addr)
	if !isKnown {
		return Contradicted
	}
	canFollow := epoch <= masters.MaxForeignEpoch
	isCandidate := slices.Contains(f.record.Candidates(f.tables().Settings().EnableElectUncleanMaster), sender)
	isRight := sender.ID == f.record.Master || canFollow && f.wasSetBack(sender.ID) || isCandidate && !f.hasLiveMaster()
	switch {
	case isRight && canFollow:
		return ElectedElsewhere
	case isRight:
		return ByEpoch
	}
	return Contradicted
}

// MasterToCopy returns the master that a slave is told, if any.
func MasterToCopy(f *RoleFacts) (addr, haAddr string, ok bool) {
	state := f.tables()
	addr, haAddr, ok = state.Master(f.Cluster, f.Broker, f.Addr, f.ID)
	switch routed := state.MasterOf(f.Cluster, f.Broker); {
	case f.ID == 0 || f.isIsolated || !f.hasElected() || routed == nil:
	case routed.Addr == f.record.MasterAddr():
	case f.hasHeartbeatsAnywhere(f.Addr): // it would cut its log to that of a replaced master
		ok = ok && addr == f.record.MasterAddr()
	case !f.isMember(routed.Addr): // the group no longer uses this controller
		return routed.Addr, routed.HAServerAddr, true
	}
	return addr, haAddr, ok
}
