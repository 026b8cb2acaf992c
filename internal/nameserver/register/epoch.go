package register

import (
	"context"

	"namesrv/fsm"
	"namesrv/internal/nameserver/controller"
)

// In the tables, the state version 0 means that a broker uses no controller. But RocketMQ 5.1.4 to 5.3.3 also resets it
// to 0 in each part of a split registration. A peer therefore fills in the epoch before it compares or logs the part.

// fillEpoch replaces the state version 0 of a broker that uses this controller. Call it after the read index.
func (h *Handlers) fillEpoch(ctx context.Context, r *registration) {
	if r.lacksEpoch {
		r.version.StateVersion = controller.EpochOf(h.factsOf(ctx, r.who))
	}
}

// keepEpoch gives a further part of a table the epoch that was stored for the first part.
func (h *Handlers) keepEpoch(r *registration) {
	if registered := h.State().RegisteredByKey(r.who.key()); registered != nil && r.lacksEpoch {
		r.version.StateVersion = registered.DataVersion.StateVersion
	}
}

// settleRole runs [controller.DecideRole] on a decoded registration, and stores the result in its command. Call admit
// before logging the command: it updates the master record if necessary, and returns false to ignore the command.
func (h *Handlers) settleRole(ctx context.Context, r *registration) (admit func() bool) {
	r.reg.Version = fsm.VersionAt(h.Raft.FeatureLevel()) // after the read index, the level is current
	facts := h.elections.FactsOf(ctx, h.Store, r.reg)
	decision, epoch := controller.DecideRole(facts)
	r.version.StateVersion, r.reg.DataVersion.StateVersion = epoch, epoch
	r.reg.StaysSlave, r.reg.ReplacesRival = decision == controller.StaysSlave, decision == controller.ReplacesRival
	return func() bool {
		if decision == controller.ElectedElsewhere {
			h.elections.Follow(ctx, facts)
		}
		return decision != controller.Contradicted && decision != controller.StaysOut
	}
}

func (h *Handlers) factsOf(ctx context.Context, who brokerID) *controller.RoleFacts {
	header := &fsm.Registration{Cluster: who.cluster, Broker: who.broker, Addr: who.addr, ID: who.id}
	return h.elections.FactsOf(ctx, h.Store, header)
}
