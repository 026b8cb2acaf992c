package doctor

import (
	"context"
	"slices"

	"namesrv/findings"
	"namesrv/remoting/protocol"
)

// findStuckGroups asks the controller about its groups that have no route. It sends no messages if there are none.
func (d *Doctor) findStuckGroups(ctx context.Context) (stuck []findings.StuckGroup) {
	state := d.peer.Tables.State()
	var unrouted []string
	for set := range state.ElectionGroups() {
		if state.Broker(set.Name) == nil && len(set.InSync) > 0 {
			unrouted = append(unrouted, set.Name)
		}
	}
	if len(unrouted) == 0 || !state.Options().EnableControllerInNamesrv {
		return nil
	}
	groups, _ := d.peer.Controller.Groups(ctx, unrouted) // other rules report a missing leader
	for _, g := range groups {
		found := findings.StuckGroup{Name: g.Name}
		for _, r := range g.InSync {
			found.Awaited = append(found.Awaited, r.ID)
		}
		for _, r := range g.OutOfSync {
			if r.Alive {
				found.Waiting = append(found.Waiting, r.Addr)
			}
		}
		if len(found.Waiting) > 0 && !slices.ContainsFunc(g.InSync, func(r protocol.Replica) bool { return r.Alive }) {
			stuck = append(stuck, found)
		}
	}
	return stuck
}
