package controller

import (
	"context"
	"fmt"
	"slices"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/remoting/protocol"
)

// This file protects a group that enters controller mode while it has brokers that do not use this controller.

// checkClaim returns an error if the broker at addr wants to create a group whose name is in use without this controller.
// The group would then have two masters. A slave without a controller is no obstacle, and neither is the broker's own
// registration from the time before it used a controller.
func checkClaim(state *fsm.State, broker, addr string) error {
	g := state.BrokerGroup(broker)
	if g == nil || state.MasterRecord(broker) != nil {
		return nil
	}
	for l := range state.RegisteredBrokersOf(g) {
		isMaster, hasEpoch, isOther := l.ID == 0, l.DataVersion.StateVersion > 0, l.Addr != addr
		switch {
		case isMaster && isOther:
			return nameInUse(broker, l.Addr, "if that is this broker's master, restart it in controller mode, with "+
				"this controllerAddr; otherwise, choose another name")
		case hasEpoch && (isMaster || isOther):
			return nameInUse(broker, l.Addr, "stop that broker first, or choose another name")
		}
	}
	return nil
}

func nameInUse(broker, addr, advice string) error {
	remark := fmt.Sprintf("the broker name %s is in use at %s; %s", broker, addr, advice)
	return &masters.Refusal{Code: protocol.BrokerIDInvalid, Remark: remark}
}

// noteEarlySlave must be called when a routed master, which can be nil, has caused the refusal of an ID or an election.
// The broker at addr keeps asking, so it would be elected as soon as that master stops, but it lacks its latest messages.
// If that master has vanished, the broker may be the same one at a new address, and must not wait for itself.
func (h *Handlers) noteEarlySlave(ctx context.Context, group, addr string, master *fsm.RegisteredBroker) {
	isNoted := func(s *fsm.State) bool { return !s.NeedsEarlySlave(group, addr) }
	isPlain := master != nil && master.DataVersion.StateVersion == 0
	if !isPlain || h.Brokers.HasVanished(ctx, brokerclient.Broker{Name: group, Addr: master.Addr}, queryTimeout) {
		return
	}
	if !isNoted(h.Store.State()) {
		_, _ = h.Store.Change(ctx, fsm.RecordEarlySlave(master.Cluster, group, addr), isNoted) // the broker asks again
	}
}

// awaitedMaster returns the address of the former master for which the first election of a group must wait before it
// elects the given broker, or "". That master may have messages that its slaves have not copied.
func (f electionFacts) awaitedMaster(winner candidate, running []candidate) string {
	isBack := func(addr string) bool {
		return slices.ContainsFunc(running, func(c candidate) bool { return c.Addr == addr && c.HasEnd })
	}
	master, missing, wasRefused := "", 0, false
	for _, v := range f.vacancies {
		if v.ID == 0 {
			master = v.Addr
		}
		if !isBack(v.Addr) {
			missing++
		}
		wasRefused = wasRefused || v.IsEarlySlave() && v.Addr == winner.Addr
	}
	if f.routed != nil { // it is starting, or the group would have an outside master
		master, missing = f.routed.Addr, missing+1
	}
	isNewStore := winner.HasEnd && winner.End.Offset == 0 && !wasRefused // perhaps under a retired group's name
	if isBack(master) || isNewStore || f.countMoved(running) >= missing {
		return ""
	}
	return master
}

// countMoved returns how many running brokers have messages, but no known address. Each can be any missing member.
func (f electionFacts) countMoved(running []candidate) (n int) {
	for _, c := range running {
		hasLeft := slices.ContainsFunc(f.vacancies, func(v fsm.Vacancy) bool { return v.Addr == c.Addr })
		isListed := slices.ContainsFunc(f.listed, func(a protocol.BrokerAddr) bool { return a.Addr == c.Addr })
		if c.End.Offset > 0 && !hasLeft && !isListed {
			n++
		}
	}
	return n
}
