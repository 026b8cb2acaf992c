package fsm

import (
	"slices"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// A slave that enters controller mode before its master must wait for that master. The vacancies usually show that the
// group had both. They do not if the slave is new, so it also gets a vacancy when it is refused beside its master.

// earlySlaveID marks such a vacancy. No broker registers with this ID.
const earlySlaveID = -2

// IsEarlySlave reports whether [RecordEarlySlave] has left the vacancy.
func (v Vacancy) IsEarlySlave() bool { return v.ID == earlySlaveID }

// VacanciesOf returns the vacancies of a group, the oldest first.
func (s *State) VacanciesOf(broker string) []Vacancy {
	return remaining(s.vacancies, func(v Vacancy) bool { return v.Broker != broker })
}

// NeedsEarlySlave reports whether [RecordEarlySlave] would leave a vacancy.
func (s *State) NeedsEarlySlave(broker, addr string) bool {
	isRecorded := func(v Vacancy) bool { return v.Broker == broker && v.Addr == addr && v.IsEarlySlave() }
	return s.registrationAt(broker, addr) == nil && !slices.ContainsFunc(s.vacancies, isRecorded)
}

// RecordEarlySlave returns the command that leaves a slave's vacancy.
func RecordEarlySlave(cluster, broker, addr string) Proposal {
	m := &fsmpb.EarlySlave{Cluster: cluster, Broker: broker, Addr: addr}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_EarlySlave{EarlySlave: m}})
}

// earlySlaveCommand takes effect in [State.withVacancies].
type earlySlaveCommand struct{ *fsmpb.EarlySlave }

func (earlySlaveCommand) apply(s *State, _ uint64) (*State, Result) {
	return s, Result{Code: protocol.Success}
}

func (earlySlaveCommand) events(effect) []*history.Event { return nil }

// addEarlySlave replaces the vacancy that the slave has left as a plain broker, so that it counts only once.
func (u *vacancyUpdate) addEarlySlave(c earlySlaveCommand) {
	if u.before.NeedsEarlySlave(c.Broker, c.Addr) {
		u.endOne(c.Broker,
			func(v Vacancy) bool { return v.Addr == c.Addr },
			func(v Vacancy) bool { return v.ID != masterID && !v.IsEarlySlave() },
		)
		slave := &RegisteredBroker{Cluster: c.Cluster, Broker: c.Broker, Addr: c.Addr, ID: earlySlaveID}
		u.add(slave, "it has entered controller mode before its master", true, u.millis)
	}
}
