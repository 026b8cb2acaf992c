package fsm

import (
	"fmt"
	"maps"
	"slices"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// RecordProgress returns the command that applies a [masters.Progress] to each of some groups, by broker name.
func RecordProgress(groups map[string]masters.Progress) Proposal {
	m := new(fsmpb.Progress)
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		p := groups[name]
		m.Groups = append(m.Groups, &fsmpb.Progress_Group{Broker: name, SyncEpoch: p.SyncEpoch, Had: storeOffsets(p.Had)})
	}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_Progress{Progress: m}})
}

// checkGroupHistory refuses [RecordProgress], [RecordEarlySlave], [masters.Restart] and [masters.Elect.Had] in a
// command whose version predates them.
func checkGroupHistory(m *fsmpb.Command) error {
	change := m.GetReplicaChange()
	hasOffsets := len(change.GetElect().GetHad())+len(change.GetPlan().GetHad()) > 0
	isHistory := m.GetProgress() != nil || m.GetEarlySlave() != nil || change.GetRestart() != nil || hasOffsets
	if isHistory && !rulesOf(m.Version, m.Version).recordsGroupHistory {
		return fmt.Errorf("%w: %s: version %d has no history of groups", ErrBadCommand, kindOf(m), m.Version)
	}
	return nil
}

type progressCommand struct{ *fsmpb.Progress }

func (c progressCommand) apply(s *State, _ uint64) (*State, Result) {
	d := s.edit()
	for _, g := range c.Groups {
		before := s.MasterRecord(g.Broker)
		if next := before.WithProgress(masters.Progress{SyncEpoch: g.SyncEpoch, Had: loadOffsets(g.Had)}); next != before {
			d.putMasterRecord(g.Broker, next)
		}
	}
	return d.commit(), Result{Code: protocol.Success, Changed: d.dirty()}
}

func (progressCommand) events(effect) []*history.Event { return nil }

// withoutGroupHistory returns the state without [masters.Record.Had] and [masters.Record.Restarted].
func (s *State) withoutGroupHistory() *State {
	d := s.edit()
	for record := range s.MasterRecords() {
		if len(record.Had) > 0 || record.Restarted {
			plain := *record
			plain.Had, plain.Restarted = nil, false
			d.putMasterRecord(record.Name, &plain)
		}
	}
	return d.commit()
}

func storeOffsets(offsets masters.Offsets) (list []*fsmpb.MemberOffset) {
	for _, id := range slices.Sorted(maps.Keys(offsets)) {
		list = append(list, &fsmpb.MemberOffset{Id: id, Offset: offsets[id]})
	}
	return list
}

func loadOffsets(list []*fsmpb.MemberOffset) masters.Offsets {
	if len(list) == 0 {
		return nil
	}
	offsets := make(masters.Offsets)
	for _, m := range list {
		offsets[m.Id] = m.Offset
	}
	return offsets
}
