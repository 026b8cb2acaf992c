package doctor

import (
	"context"
	"slices"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/controller"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/util/shell"
)

// degradedGroups asks the controller about its groups with out-of-sync brokers, or without an intact master at this
// peer. It sends no messages if there are none.
func (d *Doctor) degradedGroups(ctx context.Context) []controller.GroupState {
	state := d.peer.Tables.State()
	var names []string
	for record := range state.MasterRecords() {
		if isDegraded(state, record) || !d.peer.Controller.Heartbeats.IsServed(record) {
			names = append(names, record.Name)
		}
	}
	if len(names) == 0 || !state.Settings().EnableControllerInNamesrv {
		return nil
	}
	groups, _ := d.peer.Controller.Groups(ctx, names) // other rules report a missing leader
	return groups
}

// isDegraded also counts the registered brokers, because some may not be in controller mode.
func isDegraded(state *fsm.State, record *masters.Record) bool {
	size := len(record.Members)
	if g := state.BrokerGroup(record.Name); g != nil {
		size = max(size, len(g.Addrs))
	}
	return len(record.InSync) > 0 && size > len(record.InSync)
}

// addDegradedGroups adds what only the controller knows: which brokers run, and which elections wait.
func addDegradedGroups(in *findings.Input, groups []controller.GroupState) {
	in.Heartbeats = make(fleet.Heartbeats, len(groups))
	for _, g := range groups {
		var running []int64
		for _, m := range slices.Concat(g.InSync, g.OutOfSync) {
			if m.Alive {
				running = append(running, m.ID)
			}
		}
		in.Heartbeats[g.Name] = running
		if w := g.Wait; w != nil && w.Cause != controller.OutsideMaster { // that group has a master after all
			in.Waits = append(in.Waits, findings.ElectionWait{Group: g.Name, Reason: w.Reason(), Awaited: w.Awaited,
				Remedy: w.Remedy, Command: shell.Command(w.Command, w.Args...),
				IsInSyncDown: w.Cause == controller.InSyncDown})
		}
	}
}
