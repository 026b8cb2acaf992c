package doctor

import (
	"context"
	"slices"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/diagnose/findings"
	"namesrv/internal/nameserver/controller"
	"namesrv/remoting/protocol"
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

// addDegradedGroups adds the groups whose election waits, and those with no running in-sync broker, or only one.
func addDegradedGroups(s *findings.Input, state *fsm.State, groups []controller.GroupState) {
	for _, g := range groups {
		record := state.MasterRecord(g.Name)
		hasLiveCandidate := slices.ContainsFunc(g.InSync, func(r protocol.GroupMember) bool { return r.Alive })
		switch {
		case record == nil: // it has just been cleaned
		case isWaiting(g):
			s.Waits = append(s.Waits, findings.ElectionWait{Group: g.Name, Reason: g.Wait.Reason(), Awaited: g.Wait.Awaited,
				Remedy: g.Wait.Remedy, Command: findings.Command(g.Wait.Command, g.Wait.Args...)})
		case !isDegraded(state, record):
		case !hasLiveCandidate:
			if stuck := stuckGroup(state, record, g.GroupSyncState); len(stuck.Waiting) > 0 {
				s.Stuck = append(s.Stuck, stuck)
			}
		case len(g.InSync) == 1:
			s.Lone = append(s.Lone, loneMaster(record, g.GroupSyncState))
		}
	}
}

// isWaiting leaves out a group that has a master after all, and one without a running in-sync broker, which has its own rules.
func isWaiting(g controller.GroupState) bool {
	return g.Wait != nil && g.Wait.Cause != controller.OutsideMaster && g.Wait.Cause != controller.InSyncDown
}

func stuckGroup(state *fsm.State, record *masters.Record, g protocol.GroupSyncState) findings.StuckGroup {
	found := findings.StuckGroup{Name: g.Name}
	for _, r := range g.InSync {
		found.Awaited = append(found.Awaited, r.ID)
	}
	for _, r := range g.OutOfSync {
		registered := state.Registered(record.Cluster, g.Name, r.Addr)
		isSlave := registered != nil && registered.ID != 0 // other rules report a slave without a master
		if r.Alive && !isSlave {
			found.Waiting = append(found.Waiting, r.Addr)
		}
	}
	return found
}

func loneMaster(record *masters.Record, g protocol.GroupSyncState) findings.LoneMaster {
	found := findings.LoneMaster{Name: g.Name, Address: g.InSync[0].Addr}
	for _, r := range g.OutOfSync {
		if m, _ := record.Member(r.ID); m.Registered { // otherwise, it has only claimed an ID
			found.Others = append(found.Others, r)
		}
	}
	return found
}
