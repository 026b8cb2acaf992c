package controller

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/remoting/protocol"
)

// This file protects a group that enters controller mode while it has brokers that do not use this controller.

const (
	conversionLimit = 10 * time.Minute // how long an early slave waits for its master to restart
	maxEarlySlaves  = 1000
)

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

// earlySlaves remembers the brokers that this peer has refused because their group had a master without a controller.
// They keep asking, so they would be elected as soon as that master stops, but they lack its latest messages.
type earlySlaves struct {
	mu      sync.Mutex // guards masters
	masters map[earlySlave]formerMaster
}

type earlySlave struct{ group, addr string }

type formerMaster struct {
	addr string
	seen time.Time
}

func (m formerMaster) isExpired() bool { return time.Since(m.seen) > conversionLimit }

// noteEarlySlave must be called when a routed master, which can be nil, has caused the refusal of an ID or an election.
// If that master has vanished, the broker at addr may be the same one at a new address, and must not wait for itself.
func (h *Handlers) noteEarlySlave(ctx context.Context, group, addr string, master *fsm.RegisteredBroker) {
	if master == nil || master.DataVersion.StateVersion != 0 {
		return
	}
	if !h.Brokers.HasVanished(ctx, brokerclient.Broker{Name: group, Addr: master.Addr}, queryTimeout) {
		h.Heartbeats.earlySlaves.note(group, addr, master.Addr)
	}
}

func (e *earlySlaves) note(group, addr, masterAddr string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.masters == nil {
		e.masters = make(map[earlySlave]formerMaster)
	}
	maps.DeleteFunc(e.masters, func(_ earlySlave, m formerMaster) bool { return m.isExpired() })
	slave := earlySlave{strings.Clone(group), strings.Clone(addr)} // the request's strings would keep it in memory
	if _, isKnown := e.masters[slave]; isKnown || len(e.masters) < maxEarlySlaves {
		e.masters[slave] = formerMaster{masterAddr, time.Now()}
	}
}

// masterOf returns the address of the master that a member must wait for, or "".
func (e *earlySlaves) masterOf(record *masters.Record, addr string) string {
	if len(record.InSync) > 0 { // the group has had its first election
		return ""
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if master := e.masters[earlySlave{record.Name, addr}]; !master.isExpired() {
		return master.addr
	}
	return ""
}
