package controller

import (
	"cmp"
	"fmt"
	"slices"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// This file decides which broker may become master, and does no I/O. Every election goes through decideElection: a
// failover, a master's restart, a broker's or an admin's request, the end of a switchover, and a group's first election.
//
// newElection (logends.go) computes three log offsets for each member, once per decision:
//
//   - reported (End): the end of its log according to its latest heartbeat or query response. After the broker starts,
//     this is unknown until the first of those arrives.
//   - recorded: the offset up to which it is known to have held the group's log; see [masters.Record.Had]. A member that
//     reports less than this has lost messages.
//   - trusted: the reported offset, minus any tail from an earlier epoch that may have diverged from the group's log.
//
// The rule: wait until the running members have reported, and elect the one with the best log, unless another member's
// recorded offset exceeds that candidate's trusted offset. In that case the group waits, because electing the candidate
// would discard messages that may still be recoverable. [election.blocks] has the exceptions.
//
// For example, M was the master in epoch 1 and was killed at offset 120. S had replicated up to 100, became the master
// in epoch 2, and wrote up to 110. S then restarts with an empty data directory:
//
//	      reported       recorded   trusted
//	M     epoch 1, 120   100        100
//	S     epoch 2, 0     110        0
//
// While M is down, S is the only candidate, and the group waits because M's recorded 100 exceeds S's trusted 0. Once M
// is back, it is the best candidate, but its bytes after 100 are not the ones that S wrote. S's recorded 110 exceeds
// M's trusted 100, so the group waits until S's data is restored or an admin elects M.

// electionFacts holds all inputs of an election.
type electionFacts struct {
	record  *masters.Record        // includes progress that is not committed yet; see withBuffers
	known   map[int64]BrokerStatus // by member ID, merged from all voters
	request electionRequest
	unclean bool                  // enableElectUncleanMaster
	routed  *fsm.RegisteredBroker // the group's master in the routes, or nil
	listed  []protocol.BrokerAddr // all of the group's brokers in the routes

	isPeerNew bool          // this peer started so recently that a waiting broker may not have retried its request yet
	vacancies []fsm.Vacancy // brokers that have left the routes; set only for a group's first election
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

// decideElection returns the ID of the next master of a group whose master is down, is restarting, or is being replaced
// by an admin. The error wraps a [masters.Refusal]. It is an [*ElectionWait], unless it rejects an admin's choice.
func decideElection(f electionFacts) (winner int64, err error) {
	e := newElection(f)
	list, unreported := e.candidates(), e.unreported()
	switch {
	case e.hasOutsideMaster():
		return 0, waitForOutsideMaster(e.routed.Addr)
	case e.request.designated:
		return e.decideDesignated()
	case len(list) == 0:
		return 0, e.waitForInSync()
	case len(unreported) > 0 && e.hasRivals():
		return 0, e.waitForHeartbeat(unreported[0])
	case e.record.IsNew():
		return e.decideFirst(list)
	}
	best, ahead := e.bestOf(list), e.aheadOfRecord()
	if e.unclean { // an unclean election never waits for a stopped broker or for an admin
		if running := where(ahead, e.isAvailable); len(running) > 0 && e.request.isFromMaster(e.record) {
			return e.bestOf(running).ID, nil
		}
	} else if len(ahead) > 0 {
		return 0, e.waitForLaterEpoch(ahead)
	} else if blockers := e.blockersOf(best); len(blockers) > 0 {
		return 0, e.waitForMessages(blockers, best)
	}
	// The winner becomes the only in-sync member, so electing one that has just died would leave no eligible successor.
	if !best.Beating && e.hasRivals() {
		return 0, e.waitForHeartbeat(best)
	}
	return best.ID, nil
}

// unreported returns the members whose log end the election needs, but no peer knows. They are running, or may be
// waiting for a role. A failover needs only the candidates' logs, because no other log can change its result.
func (e election) unreported() []candidate {
	if isFailover := e.record.Master != 0 && !e.record.Restarted; isFailover {
		return where(e.candidates(), isUnreported)
	}
	mayBeRunning := func(c candidate) bool {
		_, isKnown := e.known[c.ID]
		mayBeWaiting := e.isPeerNew && c.Registered && !isKnown
		return e.isAvailable(c) || mayBeWaiting
	}
	return where(where(e.members, mayBeRunning), isUnreported)
}

func isUnreported(c candidate) bool { return !c.HasEnd }

// blockersOf returns the members to wait for, among those whose recorded offset exceeds best's trusted offset.
func (e election) blockersOf(best candidate) []candidate {
	return where(e.holdersBeyond(best.trusted), func(holder candidate) bool { return e.blocks(holder, best) })
}

// blocks reports whether the election of best must wait for holder, which once held more of the log. A stopped holder
// probably still has those messages. A running one has usually lost them, but an admin may be able to restore its store.
func (e election) blocks(holder, best candidate) bool {
	// A former master's recorded offset omits what it wrote after its last heartbeat, even if its successor replicated
	// that. If its log ends exactly at the holder's recorded offset, it is assumed to be the same log.
	hasSameLog := holder.recorded == best.End.Offset
	sharesLoss := func(c candidate) bool { return c.up && c.ID != holder.ID && c.recorded >= holder.recorded }
	switch {
	case isDown(holder):
		return true
	case holder.ID == best.ID, hasSameLog:
		return false
	case best.inSync, slices.ContainsFunc(e.members, sharesLoss):
		// Several members lost the same messages, as in a power failure. Wait only if the holder still has more.
		return holder.trusted > best.trusted
	case holder.ID == e.record.Master:
		// A replicating slave truncates its log to match the master's, so waiting is safe only if a log as long as the
		// best one is on a broker that is not replicating.
		keepsLog := func(c candidate) bool { return c.trusted >= best.trusted && !e.isCopying(c) }
		return slices.ContainsFunc(e.available(), keepsLog)
	}
	return true
}

// isCopying reports whether a broker is replicating as a slave. A route alone is no proof: it may predate a crash.
func (e election) isCopying(c candidate) bool {
	isRouted := slices.Contains(e.listed, protocol.BrokerAddr{ID: c.ID, Addr: c.Addr})
	lacksRole := c.Waiting || c.ID == e.request.id
	return isRouted && !lacksRole
}

// hasRivals reports whether more than one member could hold the group's messages.
func (e election) hasRivals() bool {
	return len(where(e.members, func(c candidate) bool { return e.isEligible(c) || c.recorded > 0 })) > 1
}

// isEligible reports whether a member is in the in-sync set. If that set is empty, every member is eligible.
func (e election) isEligible(c candidate) bool { return c.inSync || len(e.record.InSync) == 0 }

// isAvailable reports whether a member is alive and not stopping. During a switchover it must also have a recent
// heartbeat, because a switchover is how a hung master is replaced before its heartbeat timeout.
func (e election) isAvailable(c candidate) bool {
	isResponsive := c.Beating || !e.record.IsInSwitchover()
	return c.up && isResponsive
}

func (e election) available() []candidate { return where(e.members, e.isAvailable) }

// candidates returns the members whose logs are compared: normally those that are both available and eligible.
func (e election) candidates() []candidate {
	list, target := where(e.available(), e.isEligible), e.member(e.record.Switchover.To)
	// If every in-sync member is running but has lost messages, an out-of-sync member may still have them. The record
	// accepts such a winner only after the master has restarted.
	areAllUp := e.record.Master != 0 && len(list) == len(e.record.InSync)
	if areAllUp && !e.record.IsInSwitchover() {
		longest := e.bestOf(list).trusted
		return append(list, where(e.available(), func(c candidate) bool {
			hasReplicated := c.recorded != 0 // otherwise, its log may belong to another group
			return hasReplicated && c.trusted > longest
		})...)
	}
	if e.unclean && (len(list) == 0 || target.Beating) {
		return e.available()
	}
	return list
}

// bestOf returns the preferred candidate. During a switchover, that is the target or else the current master, unless
// it is in sync but lacks recorded messages. Otherwise the best log wins. Ties go to the current master, then to a
// recent heartbeat, then to the lower priority value, and finally to the first in the list, which is in order of ID.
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

// hasBestLog reports whether c's log is at least as good as every log that a candidate has reported.
func (e election) hasBestLog(c candidate) bool {
	list := append(e.candidates(), c)
	compareLogs := e.orderOfLogs(list)
	return !slices.ContainsFunc(list, func(other candidate) bool { return other.HasEnd && compareLogs(other, c) > 0 })
}

// hasOutsideMaster reports whether an election would displace a master that is in the routes but does not use this
// controller. In an inherited group, a routed master with an epoch does not count: it is the one that has just failed.
func (e election) hasOutsideMaster() bool {
	if len(e.record.InSync) > 0 || e.routed == nil {
		return false
	}
	isRouted := func(c candidate) bool { return c.Addr == e.routed.Addr }
	hasNoEpoch := e.routed.DataVersion.StateVersion == 0 // it does not run in controller mode
	return (hasNoEpoch || e.record.IsNew()) && !slices.ContainsFunc(e.available(), isRouted)
}

// decideFirst decides a group's first election. The requesting broker wins, unless another broker has, or may have, a
// longer log. Brokers can already hold messages from before the group used this controller.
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

// decideDesignated validates an admin's choice. A broker that has lost messages is accepted, so an admin can end a wait.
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
