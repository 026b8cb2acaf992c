package controller

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"namesrv/fsm"
	"namesrv/fsm/masters"
)

// WaitCause classifies an [ElectionWait].
type WaitCause string

// The causes of an ElectionWait. Their values are part of the HTTP API.
const (
	InSyncDown    WaitCause = "in-sync-down"   // no in-sync broker runs
	ShorterLog    WaitCause = "shorter-log"    // the running brokers have lost messages that a stopped one has
	LaterEpoch    WaitCause = "later-epoch"    // an out-of-sync broker is either a stranger, or the real master
	Silent        WaitCause = "silent"         // the best broker has missed a heartbeat, and has not timed out yet
	Conversion    WaitCause = "conversion"     // a slave has entered controller mode before its master
	OutsideMaster WaitCause = "outside-master" // the group has a master that does not use this controller
	NotRequested  WaitCause = "not-requested"  // the best broker of a new group has not asked for its role yet
	UnknownMaster WaitCause = "unknown-master" // the elected master runs as a slave, and the real one is missing
)

// ElectionWait says why the controller elects no master for a group. It is also the error of such an election.
type ElectionWait struct {
	Cause   WaitCause
	Awaited []string // addresses
	Why     string   // completes the sentence "waiting for ADDRESSES, "
	Remedy  string   // what an operator can do that loses nothing

	// Command and its Args end the wait if the remedy is impossible, which can lose messages. Command is "" if no other
	// broker could become master.
	Command string
	Args    []string
}

// Reason returns a clause that begins with "waiting for".
func (w *ElectionWait) Reason() string {
	return "waiting for " + strings.Join(w.Awaited, " and ") + ", " + w.Why
}

// Error returns the remark for the log of a broker that asks for an election.
func (w *ElectionWait) Error() string {
	text := fmt.Sprintf("Failed to elect a new master: %s; %s", w.Reason(), w.Remedy)
	if w.Command == "" {
		return text
	}
	return fmt.Sprintf("%s. Otherwise, this ends the wait, but can lose messages: %s %s", text, w.Command, strings.Join(w.Args, " "))
}

// Unwrap returns the refusal after which a starting broker repeats its request.
func (w *ElectionWait) Unwrap() error { return refuseElection(w.Error()) }

// The functions below are the only source of advice about a waiting election, for doctor, controller show and the
// broker's log. The remedy loses nothing. The command gives up only the brokers that are awaited now, because the next
// wait may be for one that still has the messages.

func (e election) waitForInSync() *ElectionWait {
	awaited := where(e.members, e.isEligible)
	w := &ElectionWait{Cause: InSyncDown, Why: "because no other broker has all acknowledged messages",
		Remedy: fmt.Sprintf("start an in-sync broker of %s, if its store still exists: %s", e.record.Name, describe(awaited, "or"))}
	if older := where(e.holdersBeyond(0), func(c candidate) bool { return !c.up && !c.inSync }); len(older) > 0 {
		w.Remedy += ". If none does, start the brokers with older messages: " + describe(older, "and")
	}
	return e.endedByClean(w, awaited)
}

// waitForMessages awaits the stopped holders first, because they probably still have what they had.
func (e election) waitForMessages(holders []candidate, best candidate) *ElectionWait {
	w := &ElectionWait{Cause: ShorterLog, Awaited: addrsOf(holders),
		Why:    "where messages are missing that " + best.Addr + " may never have had",
		Remedy: "if an awaited broker's store still exists or has a copy, stop that broker, put the store back and start it"}
	stopped := where(holders, isDown)
	longer := where(holders, func(c candidate) bool { return c.up && c.trusted > best.trusted }) // they are out of sync
	switch {
	case len(stopped) > 0:
		w.Awaited, w.Why = addrsOf(stopped), "because "+best.Addr+" lacks replicated messages"
		// A broker whose last epoch begins beyond the end of its log never finds its place in another one.
		w.Remedy = "start the awaited broker with its store unchanged (if " + best.Addr +
			" then stays out of sync, stop it, move its whole store away, and start it)"
		if len(stopped) < len(holders) { // an election would give up the running ones too
			return e.endedByClean(w, stopped)
		}
	case len(longer) > 0:
		w.Awaited, w.Why = []string{best.Addr}, "which is in sync, but has lost messages that "+longer[0].Addr+" has"
		w.Remedy = "stop it, either put its store back or delete it with namesrv controller clean, and start it"
	}
	return e.endedByElect(w, best)
}

func (e election) waitForLaterEpoch(ahead []candidate) *ElectionWait {
	latest := slices.MaxFunc(ahead, func(a, b candidate) int { return a.End.Compare(b.End) })
	w := &ElectionWait{Cause: LaterEpoch, Awaited: []string{latest.Addr},
		Why:    "which has a later epoch, and has the newest messages if the peers' volumes were restored",
		Remedy: "if it has the store of another group instead, stop it and delete it with namesrv controller clean"}
	if !latest.up {
		w.Remedy = "start it, unless it has the store of another group"
		return e.endedByClean(w, []candidate{latest})
	}
	return e.endedByElect(w, latest)
}

// waitForHeartbeat never advises the silent broker itself, because it may be dead.
func (e election) waitForHeartbeat(silent candidate) *ElectionWait {
	w := &ElectionWait{Cause: Silent, Awaited: []string{silent.Addr},
		Why: "which may have the longest log, but has missed a heartbeat", Remedy: "resume it, or wait for its heartbeat timeout"}
	if others := where(e.candidates(), func(c candidate) bool { return c.Beating && c.ID != silent.ID }); len(others) > 0 {
		return e.endedByElect(w, e.bestOf(others))
	}
	return w
}

func (e election) waitForConversion(master string, slave candidate) *ElectionWait {
	w := &ElectionWait{Cause: Conversion, Awaited: []string{master}, Why: "which was master and may have more messages",
		Remedy: "start it in controller mode"}
	return e.endedByElect(w, slave)
}

func waitForOutsideMaster(addr string) *ElectionWait {
	return &ElectionWait{Cause: OutsideMaster, Awaited: []string{addr}, Why: "which is registered as master",
		Remedy: "restart it in controller mode"}
}

func (e election) waitForRequest(longest candidate) *ElectionWait {
	w := &ElectionWait{Cause: NotRequested, Awaited: []string{longest.Addr},
		Why: "which has the longest log, to ask for its role", Remedy: "if it does not within seconds, restart it"}
	return e.endedByElect(w, longest)
}

// waitForRealMaster returns nil unless some members are missing, any of which could have the longest log.
func (e election) waitForRealMaster() *ElectionWait {
	missing := where(e.members, isDown)
	if len(missing) == 0 || e.unclean {
		return nil
	}
	w := &ElectionWait{Cause: UnknownMaster, Why: "because the elected master runs as a slave, and the longest log must decide",
		Remedy: "start all brokers of the group"}
	return e.endedByClean(w, missing)
}

func (e election) endedByElect(w *ElectionWait, winner candidate) *ElectionWait {
	w.Command, w.Args = "namesrv controller elect", []string{e.record.Name, strconv.FormatInt(winner.ID, 10)}
	return w
}

func (e election) endedByClean(w *ElectionWait, awaited []candidate) *ElectionWait {
	w.Awaited = addrsOf(awaited)
	if len(awaited) == len(e.members) {
		return w
	}
	w.Command, w.Args = "namesrv controller clean", []string{e.record.Name}
	for _, m := range awaited {
		w.Args = append(w.Args, strconv.FormatInt(m.ID, 10))
	}
	return w
}

func addrsOf(members []candidate) (addrs []string) {
	for _, m := range members {
		if !slices.Contains(addrs, m.Addr) { // a broker with a new store has its predecessor's address
			addrs = append(addrs, m.Addr)
		}
	}
	return addrs
}

func describe(members []candidate, conjunction string) string {
	var names []string
	for _, m := range members {
		names = append(names, fmt.Sprintf("%s (ID %d)", m.Addr, m.ID))
	}
	return strings.Join(names, " "+conjunction+" ")
}

// waitOf returns why a group has no master, or nil if it has one or is about to get one. It queries no broker.
func (h *Heartbeats) waitOf(state *fsm.State, record *masters.Record, known map[int64]BrokerStatus) (w *ElectionWait) {
	record = withBuffers(record, known)
	f := h.factsOf(record, known, anyBroker)
	switch {
	case epochAsSlave(state, record) != 0:
		return newElection(f).waitForRealMaster()
	case h.hasMaster(record, known) && !lacksRole(record, known):
		return nil
	}
	_, err := decideElection(f)
	errors.As(err, &w)
	return w
}
