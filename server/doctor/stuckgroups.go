package doctor

import (
	"context"
	"slices"

	"namesrv/findings"
	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// findStuckGroups asks the controller about its groups with out-of-sync brokers. It sends no messages if there are none.
func (d *Doctor) findStuckGroups(ctx context.Context) (stuck []findings.StuckGroup) {
	state := d.peer.Tables.State()
	var degraded []string
	for set := range state.ElectionGroups() {
		if len(set.InSync) > 0 && len(set.Members) > len(set.InSync) {
			degraded = append(degraded, set.Name)
		}
	}
	if len(degraded) == 0 || !state.Options().EnableControllerInNamesrv {
		return nil
	}
	groups, _ := d.peer.Controller.Groups(ctx, degraded) // other rules report a missing leader
	for _, g := range groups {
		found := findings.StuckGroup{Name: g.Name}
		for _, r := range g.InSync {
			found.Awaited = append(found.Awaited, r.ID)
		}
		for _, r := range g.OutOfSync {
			if r.Alive && !isSlave(state, g.Name, r.Addr) { // other rules report a slave without a master
				found.Waiting = append(found.Waiting, r.Addr)
			}
		}
		if len(found.Waiting) > 0 && !slices.ContainsFunc(g.InSync, func(r protocol.Replica) bool { return r.Alive }) {
			stuck = append(stuck, found)
		}
	}
	return stuck
}

func isSlave(state *fsm.State, group, addr string) bool {
	live := state.Live(state.ElectionGroup(group).Cluster, group, addr)
	return live != nil && live.ID != 0
}
