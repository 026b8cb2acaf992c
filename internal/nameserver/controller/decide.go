package controller

import (
	"cmp"
	"fmt"
	"slices"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// This file decides who may be elected, and does no I/O. Every election goes through decideElection: after a failure
// or a restart, at a request, at the end of a move, and the first one of a group.
//
// Each member has three log ends (logends.go):
//
//   - reported: where its log ends, by its latest heartbeat or response. It is unknown from its start until then.
//   - recorded: how far it is known to have had the group's log; see [masters.Record.Had]. If it reports less, it has
//     lost messages.
//   - trusted: the part of the reported log that is certainly the group's, and not a tail that the group has replaced.
//
// The rule: hear the running members, take the one with the best log, and wait if another member's recorded end is
// beyond its trusted end.
//
// For example, M was the master of epoch 1, and was killed with 120 bytes. S had copied 100 of them, became the master of
// epoch 2, and stored up to 110. S then restarts without its volume:
//
//	      reported       recorded   trusted
//	M     epoch 1, 120   100        100
//	S     epoch 2, 0     110        0
//
// While M is down, S has the best log, and waits for M's 100. Once M runs, it has the best log, but its last 20 bytes
// are not the 10 that S has lost. The group waits until S has its volume back, or until an admin elects M.

// electionFacts is everything on which an election depends.
type electionFacts struct {
	record  *masters.Record // see withBuffers
	known   map[int64]BrokerStatus
	request electionRequest
	unclean bool                  // enableElectUncleanMaster
	routed  *fsm.RegisteredBroker // the group's master in the routes, or nil
	listed  []protocol.BrokerAddr // all its brokers in the routes

	isPeerNew bool          // this peer has started so recently that a waiting broker may not have repeated its request
	vacancies []fsm.Vacancy // only for the first election of a group
}

func (h *Heartbeats) factsOf(record *masters.Record, known map[int64]BrokerStatus, r electionRequest) electionFacts {
	state := h.tables.State()
	f := electionFacts{record: record, known: known, request: r, unclean: state.Settings().EnableElectUncleanMaster,
		routed: state.MasterOf(record.Cluster, record.Name), isPeerNew: h.clock.Now() < retryTime}
	if g := state.BrokerGroup(record.Name); g != nil {
		f.listed = g.Addrs
	}
	if record.IsNew() {
		f.vacancies = state.VacanciesOf(record.Name)
	}
	return f
}

// decideElection returns the ID of the next master of a group whose master is gone, is starting, or is to be replaced
// by an admin's choice. The error wraps a [masters.Refusal], and is an [*ElectionWait] unless it refuses that choice.
func decideElection(f electionFacts) (winner int64, err error) {
	e := newElection(f)
	list, unheard := e.candidates(), e.unheard()
	switch {
	case e.hasOutsideMaster():
		return 0, waitForOutsideMaster(e.routed.Addr)
	case e.request.designated:
		return e.decideDesignated()
	case len(list) == 0:
		return 0, e.waitForInSync()
	case len(unheard) > 0 && e.hasRivals():
		return 0, e.waitForHeartbeat(unheard[0])
	case e.record.IsNew():
		return e.decideFirst(list)
	}
	best, ahead := e.bestOf(list), e.aheadOfRecord()
	if e.unclean { // it never waits for a stopped broker or an admin
		if running := where(ahead, e.canWin); len(running) > 0 && e.request.isFromMaster(e.record) {
			return e.bestOf(running).ID, nil
		}
	} else if len(ahead) > 0 {
		return 0, e.waitForLaterEpoch(ahead)
	} else if awaited := e.awaitedBefore(best); len(awaited) > 0 {
		return 0, e.waitForMessages(awaited, best)
	}
	// The winner is the only in-sync broker afterwards, so one that has just died would lock out all others.
	if !best.Beating && e.hasRivals() {
		return 0, e.waitForHeartbeat(best)
	}
	return best.ID, nil
}

// unheard returns the members that run, or may be waiting for a role, although no peer knows their logs.
func (e election) unheard() []candidate {
	if isFailover := e.record.Master != 0 && !e.record.Restarted; isFailover { // no other log can change its result
		return where(e.candidates(), func(c candidate) bool { return !c.HasEnd })
	}
	return where(e.members, func(c candidate) bool {
		_, isKnown := e.known[c.ID]
		mayWait := e.isPeerNew && c.Registered && !isKnown
		return !c.HasEnd && (e.canWin(c) || mayWait)
	})
}

// awaitedBefore returns the members that have had more than the best running broker, and keep it from winning. A stopped
// one probably still has those messages. A running one has lost them, but an admin may be able to restore its store.
func (e election) awaitedBefore(best candidate) []candidate {
	return where(e.holdersBeyond(best.trusted), func(holder candidate) bool {
		// The record lacks what a former master has stored after its last heartbeat, although its successor has copied that.
		hasSameLog := holder.recorded == best.End.Offset
		hadAsMuch := func(c candidate) bool { return c.up && c.ID != holder.ID && c.recorded >= holder.recorded }
		switch {
		case !holder.up:
			return true
		case holder.ID == best.ID, hasSameLog:
			return false
		case best.inSync, slices.ContainsFunc(e.members, hadAsMuch): // two have lost the same messages, as in a power cut
			return holder.trusted > best.trusted
		}
		keepsLog := func(c candidate) bool { return c.trusted >= best.trusted && !e.isCopying(c) }
		return holder.ID != e.record.Master || slices.ContainsFunc(e.running(), keepsLog) // a slave cuts its log to its master's
	})
}

// isCopying reports whether a broker runs as a slave. Its entry in the routes can also be from before a crash.
func (e election) isCopying(c candidate) bool {
	isRouted := slices.Contains(e.listed, protocol.BrokerAddr{ID: c.ID, Addr: c.Addr})
	lacksRole := c.Waiting || c.ID == e.request.id
	return isRouted && !lacksRole
}

// hasRivals reports whether more than one member could have the group's messages.
func (e election) hasRivals() bool {
	return len(where(e.members, func(c candidate) bool { return e.mayWin(c) || c.recorded > 0 })) > 1
}

// mayWin reports whether the record allows a member as the next master.
func (e election) mayWin(c candidate) bool { return c.inSync || len(e.record.InSync) == 0 }

// canWin reports whether a member is up. During a move, one that has just begun to hang does not count, because the move
// is what replaces a hung master before its timeout.
func (e election) canWin(c candidate) bool {
	hangs := e.record.IsInSwitchover() && !c.Beating
	return c.up && !hangs
}

func (e election) running() []candidate { return where(e.members, e.canWin) }

// candidates returns the running brokers whose logs are compared.
func (e election) candidates() []candidate {
	list, target := where(e.running(), e.mayWin), e.member(e.record.Switchover.To)
	// If they have all lost messages, a member outside the set may have them. The record admits it only after a restart.
	areAllUp := e.record.Master != 0 && len(list) == len(e.record.InSync)
	if areAllUp && !e.record.IsInSwitchover() {
		longest := e.bestOf(list).trusted
		return append(list, where(e.running(), func(c candidate) bool {
			isStranger := c.recorded == 0 // its log may be that of another group
			return !isStranger && c.trusted > longest
		})...)
	}
	if e.unclean && (len(list) == 0 || target.Beating) {
		return e.running()
	}
	return list
}

// bestOf returns the target of a move, or else the master, or else the best log. Outside a move, the master wins
// only a tie. Further ties go to a recent heartbeat, the lower priority value and the first in the list, by ID.
func (e election) bestOf(list []candidate) candidate {
	compareLogs := e.orderOfLogs(list)
	isIntact := func(c candidate) bool { return !c.inSync || len(e.holdersBeyond(c.trusted)) == 0 }
	isTarget := func(c candidate) bool { return c.ID == e.record.Switchover.To && isIntact(c) }
	isKept := func(c candidate) bool { return e.record.IsInSwitchover() && c.ID == e.record.Master && isIntact(c) }
	return slices.MaxFunc(list, func(a, b candidate) int {
		return cmp.Or(
			compareBool(isTarget(a), isTarget(b)),
			compareBool(isKept(a), isKept(b)),
			compareLogs(a, b),
			compareBool(a.ID == e.record.Master, b.ID == e.record.Master),
			compareBool(a.Beating, b.Beating),
			cmp.Compare(b.Priority, a.Priority),
		)
	})
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// hasBestLog reports whether no running broker has a better log than c.
func (e election) hasBestLog(c candidate) bool {
	list := append(e.candidates(), c)
	compareLogs := e.orderOfLogs(list)
	return !slices.ContainsFunc(list, func(other candidate) bool { return other.HasEnd && compareLogs(other, c) > 0 })
}

// hasOutsideMaster reports whether an election would displace a routed master that does not use this controller. If
// the record is inherited, a routed master with an epoch is the one that has just been lost.
func (e election) hasOutsideMaster() bool {
	if len(e.record.InSync) > 0 || e.routed == nil {
		return false
	}
	isRouted := func(c candidate) bool { return c.Addr == e.routed.Addr }
	isPlain := e.routed.DataVersion.StateVersion == 0
	return (isPlain || e.record.IsNew()) && !slices.ContainsFunc(e.running(), isRouted)
}

// decideFirst elects the broker that asks, unless another one has more messages, or may have. Brokers can have messages
// before their first election, from the time without this controller.
func (e election) decideFirst(list []candidate) (int64, error) {
	best := e.member(e.request.id)
	if e.request.id == noBroker || !e.hasBestLog(best) {
		best = e.bestOf(list)
	}
	switch awaited := e.awaitedMaster(best, list); {
	case awaited != "":
		return 0, e.waitForConversion(awaited, best)
	case best.ID != e.request.id:
		return 0, e.waitForRequest(best)
	}
	return best.ID, nil
}

// decideDesignated accepts an admin's choice even if the broker has lost messages, because that is how a wait ends.
func (e election) decideDesignated() (int64, error) {
	chosen, obstacle := e.member(e.request.id), ""
	isBestOfAll := len(e.record.InSync) == 0 && e.hasBestLog(chosen)
	isAhead := slices.ContainsFunc(e.aheadOfRecord(), func(c candidate) bool { return c.ID == chosen.ID })
	endsAWait := e.record.Restarted && chosen.recorded > 0
	switch mayHaveMessages := chosen.inSync || isBestOfAll || endsAWait || isAhead; {
	case chosen.ID == 0:
		obstacle = "there is no such id, see namesrv controller show"
	case !chosen.up:
		obstacle = "it is dead or stopping"
	case !mayHaveMessages && !e.unclean:
		obstacle = "it is not in sync, which takes some seconds after a start or a change of the master"
	default:
		return chosen.ID, nil
	}
	const format = "Failed to elect a new master: %s has no live broker with id %d that has all messages: %s"
	return 0, refuseElection(fmt.Sprintf(format, e.record.Name, e.request.id, obstacle))
}
