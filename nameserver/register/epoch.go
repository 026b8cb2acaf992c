package register

import (
	"context"
	"slices"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/elections"
	"namesrv/nameserver/controller"
)

// In the tables, the state version 0 means that a broker uses no controller. But RocketMQ 5.1.4 to 5.3.3 also resets it
// to 0 in each part of a split registration. A peer therefore fills in the epoch before it compares or logs the part.

// needsEpoch is false until all peers fill in epochs, because they would otherwise overwrite each other's versions.
func (r *registration) needsEpoch() bool { return r.lacksEpoch && r.level >= fsm.CycleLevel }

// fillEpoch replaces the state version 0 of a broker that uses this controller. Call it after the read index.
func (h *Handlers) fillEpoch(ctx context.Context, r *registration) {
	if r.needsEpoch() {
		who := controller.Registrant{Broker: r.who.broker, Addr: r.who.addr, IsMaster: r.who.id == 0}
		r.version.StateVersion = h.elections.EpochOf(ctx, who, h.IsCopy())
	}
}

// keepEpoch gives a further part of a table the epoch that was stored for the first part.
func (h *Handlers) keepEpoch(r *registration) {
	if live := h.State().LiveByKey(r.who.key()); live != nil && r.needsEpoch() {
		r.version.StateVersion = live.DataVersion.StateVersion
	}
}

// dropEpoch resets the state version of a decoded registration if its sender has left controller mode. A broker keeps
// its last epoch in topics.json, and would otherwise be refused as a replaced master.
func (h *Handlers) dropEpoch(ctx context.Context, r *registration) {
	if !r.reg.Level10 || r.who.id != 0 {
		return
	}
	hasLeft := h.elections.HasLeft(ctx, r.reg, h.IsCopy())
	switch state := h.State(); {
	case hasLeft && h.mayBeResuming(state, r.who):
		r.version.StateVersion = max(int64(state.ElectionGroup(r.who.broker).MasterEpoch)-1, 1)
	case hasLeft:
		r.version.StateVersion = 0
	case r.version.StateVersion == 0:
		h.fillEpoch(ctx, r) // heartbeats may have resumed since the first attempt
	}
	r.reg.DataVersion.StateVersion = r.version.StateVersion
}

// resumeLimit is how long a replaced master has to send a heartbeat again. A restarted broker repeats its first
// registration after 10 s.
const resumeLimit = 5 * time.Second

// mayBeResuming reports whether a replaced master may have been paused, instead of having left controller mode. Its
// registration cannot wait for the heartbeat, because both need the same threads of the broker. Without another member
// in the routes, the tables accept it in either case.
func (h *Handlers) mayBeResuming(state *fsm.State, who brokerID) bool {
	set, own := state.ElectionGroup(who.broker), state.LiveByKey(who.key())
	if isRoutedMaster := own != nil && own.ID == 0; isRoutedMaster || set == nil {
		return false
	}
	hasOtherMember := slices.ContainsFunc(set.Members, func(m elections.Member) bool {
		isRouted := state.Live(who.cluster, who.broker, m.Addr) != nil
		return m.Addr != who.addr && isRouted && !h.elections.Heartbeats.HasExited(who.broker, m.ID)
	})
	return hasOtherMember && time.Since(h.lateMasters.firstSeen(state, who.broker, who.addr)) < resumeLimit
}
