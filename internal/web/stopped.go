package web

import (
	"slices"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// absence is a broker group that is not registered.
type absence struct {
	broker  string
	removal *history.Event // nil if the history no longer contains it
}

func (a absence) since() time.Time {
	if a.removal == nil {
		return time.Time{}
	}
	return time.UnixMilli(a.removal.Millis)
}

// absences returns the groups that have left topics behind, the latest removal first.
func (v *pageRequest) absences() (all []absence) {
	names := slices.Concat(v.State.BrokersWithLost(), v.State.DroppedLists())
	pending := make(map[string]bool)
	for _, name := range names {
		if v.State.BrokerGroup(name) == nil {
			pending[name] = true
		}
	}
	for _, e := range slices.Backward(v.State.History().All()) {
		if len(pending) == 0 {
			break
		}
		if e.Kind == history.Broker && pending[e.Broker] {
			all = append(all, absence{e.Broker, e})
			delete(pending, e.Broker)
		}
	}
	for _, name := range names {
		if pending[name] {
			all = append(all, absence{broker: name})
			delete(pending, name)
		}
	}
	return all
}

// stoppedRows returns the rows for brokers that were stopped on purpose, as long as a topic may depend on them.
func (v *pageRequest) stoppedRows() (rows []brokerRow) {
	isUnrouted := func(t fsm.LostTopic) bool { return v.State.Topic(t.Name) == nil }
	for _, a := range v.absences() {
		if hasDied := a.removal != nil && a.removal.Peer == ""; hasDied {
			continue
		}
		topics := v.systemTopics().LostByUsers(a.broker)
		row := brokerRow{BrokerGroup: &fsm.BrokerGroup{Name: a.broker}, Health: healthLabel{"warn", "stopped"},
			Gone: a.since(), Topics: len(topics), HasUnknownTopics: v.State.IsListDropped(a.broker)}
		if a.removal != nil {
			row.Addrs, row.Changed = []protocol.BrokerAddr{{Addr: a.removal.Address}}, a.removal.Index
		}
		if row.HasUnknownTopics || slices.ContainsFunc(topics, isUnrouted) {
			rows = append(rows, row)
		}
	}
	return rows
}
