package controller

import (
	"context"

	"namesrv/fsm/masters"
)

// Unused returns the groups whose routed master is a member, although no voter receives heartbeats from any member. It
// sends no messages if this peer hears a member of each group.
func (h *Handlers) Unused(ctx context.Context) (unused []string) {
	state := h.Store.State()
	if !state.Settings().EnableControllerInNamesrv {
		return nil
	}
	var silent []*masters.Record
	var names []string
	for record := range state.MasterRecords() {
		routed := state.MasterOf(record.Cluster, record.Name)
		if routed != nil && record.HasVerified(routed.Addr) && len(alive(record.Members, h.Heartbeats.of(record))) == 0 {
			silent, names = append(silent, record), append(names, record.Name)
		}
	}
	if len(silent) == 0 {
		return nil
	}
	for i, known := range queryAll(ctx, h.Raft, names) {
		if len(alive(silent[i].Members, known)) == 0 {
			unused = append(unused, names[i])
		}
	}
	return unused
}
