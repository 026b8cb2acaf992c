package register

import (
	"context"

	"namesrv/fsm"
	"namesrv/nameserver/brokerclient"
	"namesrv/nameserver/presence"
)

// replacesElected reports whether a registration only appears to come from a stray broker; see
// [fsm.State.ElectedRival]. Either its sender does use this controller, or its rival used it and is down. The tables
// show neither.
func (h *Handlers) replacesElected(ctx context.Context, reg *fsm.Registration) bool {
	rival := h.State().ElectedRival(reg)
	switch {
	case rival == nil:
		return false
	case h.elections.HearsFrom(reg.Broker, reg.Addr):
		return true
	case h.IsCopy(): // the rival may be alive beyond the partition
		return false
	}
	return h.elections.IsSilentMember(ctx, rival.Broker, rival.Addr) &&
		presence.ProbeEverywhere(ctx, h.Group, []string{keyOf(rival)})[0] == brokerclient.Absent
}
