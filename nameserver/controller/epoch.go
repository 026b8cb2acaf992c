package controller

import (
	"context"
	"slices"

	"namesrv/fsm"
	"namesrv/fsm/elections"
)

// Registrant is a broker that registers with the state version 0.
type Registrant struct {
	Broker, Addr string
	IsMaster     bool // it registers with the broker ID 0
}

// EpochOf returns the state version that a broker should have sent, or 0 if it does not use this controller. It prefers
// the election record to the epoch in the heartbeats, which lags behind a role change and can differ between peers.
// An isolated peer queries no other peers, and allows for elections that it has missed.
func (h *Handlers) EpochOf(ctx context.Context, who Registrant, isIsolated bool) int64 {
	set := h.recordWith(who.Broker, who.Addr)
	if set == nil {
		return 0
	}
	known := h.Heartbeats.of(set)
	if !statusAt(set, known, who.Addr).Alive && !isIsolated && hasEpochs(h.Store.State(), who.Broker) {
		known = askAll(ctx, h.Group, []string{set.Name})[0] // controllerAddr may not list this peer
	}
	own, epoch := statusAt(set, known, who.Addr), int64(set.MasterEpoch)
	isElected := who.Addr == set.MasterAddr()
	hasLiveRival := who.IsMaster && known[set.Master].Alive // a paused master can register before its next heartbeat
	switch {
	case !own.Alive && !hasLiveRival:
		return 0
	case own.End.Epoch > set.MasterEpoch: // the record is behind; see Contradicts
		return int64(own.End.Epoch)
	case who.IsMaster == isElected:
		return epoch
	case isIsolated && own.End.Epoch == set.MasterEpoch: // its role may come from a later election
		return 0
	case isIsolated && h.Group.FeatureLevel() >= fsm.StrayLevel && !own.Alive: // the copy lets an equal epoch win
		return max(epoch-1, 0)
	case who.IsMaster: // its role predates the election
		return max(epoch-1, 1)
	}
	return max(epoch-1, 0)
}

// HasLeft reports whether a member that registers as master without being elected has left controller mode: neither it
// nor the elected master sends heartbeats. An isolated or just started peer only upholds an earlier decision.
func (h *Handlers) HasLeft(ctx context.Context, r *fsm.Registration, isIsolated bool) bool {
	set := h.recordWith(r.Broker, r.Addr)
	if set == nil || set.Master == 0 || r.ID != 0 || r.Addr == set.MasterAddr() {
		return false
	}
	if r.DataVersion.StateVersion > int64(set.MasterEpoch) || h.HearsFrom(r.Broker, r.Addr) {
		return false
	}
	routed := h.Store.State().MasterOf(r.Cluster, r.Broker)
	if routed != nil && routed.Addr == r.Addr && routed.DataVersion.StateVersion == 0 {
		return true
	}
	if isIsolated {
		return false
	}
	known := askAll(ctx, h.Group, []string{set.Name})[0]
	return !statusAt(set, known, r.Addr).Alive && !h.Heartbeats.hasMaster(set, known)
}

// HearsFrom reports whether this peer receives controller heartbeats from the broker at an address.
func (h *Handlers) HearsFrom(broker, addr string) bool {
	set := h.recordWith(broker, addr)
	return set != nil && statusAt(set, h.Heartbeats.of(set), addr).Alive
}

// IsSilentMember reports whether a broker has joined this controller, but no peer receives its heartbeats.
func (h *Handlers) IsSilentMember(ctx context.Context, broker, addr string) bool {
	set := h.recordWith(broker, addr)
	if set == nil || h.HearsFrom(broker, addr) {
		return false
	}
	return !statusAt(set, askAll(ctx, h.Group, []string{broker})[0], addr).Alive
}

// recordWith returns a group's election record, or nil if the controller is off or has no member at the address.
func (h *Handlers) recordWith(broker, addr string) *elections.Set {
	state := h.Store.State()
	set := state.ElectionGroup(broker)
	if !state.Options().EnableControllerInNamesrv || set == nil || !set.HasVerified(addr) {
		return nil
	}
	return set
}

// statusAt returns the status of the live member at an address, or the zero value.
func statusAt(set *elections.Set, known map[int64]Status, addr string) Status {
	at := slices.IndexFunc(set.Members, func(m elections.Member) bool { return m.Addr == addr && known[m.ID].Alive })
	if at < 0 {
		return Status{}
	}
	return known[set.Members[at].ID]
}

// hasEpochs reports whether any broker of a group is registered with a state version.
func hasEpochs(state *fsm.State, broker string) bool {
	if g := state.Broker(broker); g != nil {
		for l := range state.LivesOf(g) {
			if l.DataVersion.StateVersion != 0 {
				return true
			}
		}
	}
	return false
}
