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

// WaitCause classifies a [Wait].
type WaitCause string

// The causes of a Wait. Their values are part of the HTTP API.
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
func (w *ElectionWait) Unwrap() error { return queryAgain(w.Error()) }

// waitForInSync also advises cleaning the stopped members for which the group would wait next.
func waitForInSync(f electionFacts) *ElectionWait {
	w := &ElectionWait{Cause: InSyncDown, Why: "because no other broker has all acknowledged messages", Remedy: "start one of them"}
	w.endedByClean(f.record, f.record.Candidates(false))
	if running := f.upAmong(f.record.Members); len(running) > 0 && w.Command != "" {
		for _, m := range f.holdersBeyond(f.endOf(f.bestOf(running)).Offset) {
			if !f.isUp(m.ID) && !f.record.IsInSync(m.ID) {
				w.Args = append(w.Args, strconv.FormatInt(m.ID, 10))
			}
		}
	}
	return w
}

// waitForMessages awaits the stopped holders first, because the running ones have lost what they had.
func waitForMessages(f electionFacts, holders []masters.GroupMember, best candidate) *ElectionWait {
	w := &ElectionWait{Cause: ShorterLog, Awaited: addrsOf(holders),
		Why:    "which has lost messages that " + best.Addr + " may never have had",
		Remedy: "if its store still exists or has a copy, stop that broker, put the store back and start it"}
	if stopped := slices.DeleteFunc(holders, func(m masters.GroupMember) bool { return f.isUp(m.ID) }); len(stopped) > 0 {
		w.Awaited, w.Why = addrsOf(stopped), "because "+best.Addr+" has lost replicated messages"
		// A broker whose last epoch begins beyond the end of its log never finds its place in another one.
		w.Remedy = "start the awaited broker with its store unchanged (if " + best.Addr +
			" then stays out of sync, stop it, move its whole store away, and start it)"
	}
	return w.endedByElect(f.record, best.ID)
}

func waitForLaterEpoch(f electionFacts, ahead []masters.GroupMember) *ElectionWait {
	latest := slices.MaxFunc(ahead, func(a, b masters.GroupMember) int { return f.known[a.ID].End.Compare(f.known[b.ID].End) })
	w := &ElectionWait{Cause: LaterEpoch, Awaited: []string{latest.Addr},
		Why:    "which has a later epoch, and has the newest messages if the peers' volumes were restored",
		Remedy: "if it has the store of another group instead, stop it and delete it with namesrv controller clean"}
	if !f.isUp(latest.ID) {
		w.Remedy = "start it, unless it has the store of another group"
		return w.endedByClean(f.record, []masters.GroupMember{latest})
	}
	return w.endedByElect(f.record, latest.ID)
}

// waitForHeartbeat never advises the silent broker itself, because it may be dead.
func waitForHeartbeat(f electionFacts, id int64) *ElectionWait {
	m, _ := f.record.Member(id)
	w := &ElectionWait{Cause: Silent, Awaited: []string{m.Addr}, Why: "which may have the longest log, but has missed a heartbeat",
		Remedy: "resume it, or wait for its heartbeat timeout"}
	running := slices.DeleteFunc(f.candidates(), func(c candidate) bool { return !c.Beating })
	if len(running) == 0 {
		return w
	}
	return w.endedByElect(f.record, f.bestOf(running).ID)
}

func waitForConversion(record *masters.Record, master string, slave int64) *ElectionWait {
	w := &ElectionWait{Cause: Conversion, Awaited: []string{master}, Why: "which was master and may have more messages",
		Remedy: "start it in controller mode"}
	return w.endedByElect(record, slave)
}

func waitForOutsideMaster(addr string) *ElectionWait {
	return &ElectionWait{Cause: OutsideMaster, Awaited: []string{addr}, Why: "which is registered as master",
		Remedy: "restart it in controller mode"}
}

func waitForRequest(record *masters.Record, id int64) *ElectionWait {
	m, _ := record.Member(id)
	w := &ElectionWait{Cause: NotRequested, Awaited: []string{m.Addr}, Why: "which has the longest log, to ask for its role",
		Remedy: "if it does not within seconds, restart it"}
	return w.endedByElect(record, id)
}

// waitForRealMaster returns nil unless some members are missing, any of which could have the longest log.
func waitForRealMaster(f electionFacts) *ElectionWait {
	missing := slices.DeleteFunc(slices.Clone(f.record.Members), func(m masters.GroupMember) bool { return f.isUp(m.ID) })
	if len(missing) == 0 || f.unclean {
		return nil
	}
	w := &ElectionWait{Cause: UnknownMaster, Why: "because the elected master runs as a slave, and the longest log must decide",
		Remedy: "start all brokers of the group"}
	return w.endedByClean(f.record, missing)
}

func (w *ElectionWait) endedByElect(record *masters.Record, id int64) *ElectionWait {
	w.Command, w.Args = "namesrv controller elect", []string{record.Name, strconv.FormatInt(id, 10)}
	return w
}

func (w *ElectionWait) endedByClean(record *masters.Record, awaited []masters.GroupMember) *ElectionWait {
	w.Awaited = addrsOf(awaited)
	if len(awaited) == len(record.Members) {
		return w
	}
	w.Command, w.Args = "namesrv controller clean", []string{record.Name}
	for _, m := range awaited {
		w.Args = append(w.Args, strconv.FormatInt(m.ID, 10))
	}
	return w
}

func addrsOf(members []masters.GroupMember) (addrs []string) {
	for _, m := range members {
		addrs = append(addrs, m.Addr)
	}
	return addrs
}

// waitOf returns why a group has no master, or nil if it has one or is about to get one. It queries no broker.
func (h *Heartbeats) waitOf(state *fsm.State, record *masters.Record, known map[int64]BrokerStatus) (w *ElectionWait) {
	record = withBuffers(record, known)
	f := electionFactsOf(state, record, known, anyBroker)
	switch {
	case epochAsSlave(state, record) != 0:
		return waitForRealMaster(f)
	case h.hasMaster(record, known) && !lacksRole(record, known):
		return nil
	}
	_, err := decideElection(f)
	errors.As(err, &w)
	return w
}
