package controller

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"namesrv/fsm/masters"
)

// This file has what the search checks, and the exceptions that it accepts.

// outcome is something that must not happen, unless it is one of the exceptions.
type outcome struct {
	what       string
	isAccepted bool
	isLoss     bool // the search does not go on after it
}

// The exceptions of docs/reference/controller.md that the search can reach. Each is recognized by its cause.
var (
	peersWentDown  = outcome{"the peers went down with a broker before they had logged its offsets", true, true}
	slaveIsCopying = outcome{"a slave that would cut its log while it waits replaces a master with a missing volume", true, true}
	allHaveLost    = outcome{"the winner and the member with the messages have both lost them", true, true}
	neverInSync    = outcome{"a converted broker has lost messages, and the one that has them was never in sync", true, true}
	slaveWinsRace  = outcome{"a running slave that could not be elected cuts its log to that of a starting master", true, true}

	storeIsAwaited = outcome{"the group waits for the store of a broker that has lost what only it had", true, false}
)

func (w *world) fail(format string, args ...any) {
	w.found(outcome{what: fmt.Sprintf(format, args...)})
}

func (w *world) failWithLoss(format string, args ...any) {
	w.found(outcome{what: fmt.Sprintf(format, args...), isLoss: true})
}

func lettersNotIn(letters, log string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(log, r) {
			return -1
		}
		return r
	}, letters)
}

func lettersIn(letters, log string) string { return lettersNotIn(letters, lettersNotIn(letters, log)) }

// missingAt returns the acknowledged messages that a broker lacks, and that another one's disk has.
func (w *world) missingAt(i int) string {
	var elsewhere string
	for j, b := range w.brokers {
		if j != i {
			elsewhere += b.log + b.hidden
		}
	}
	return lettersIn(lettersNotIn(w.acked, w.brokers[i].log), elsewhere)
}

// checkElection checks that an election discards no message that another member's disk still has.
func (w *world) checkElection(before, after *masters.Record) {
	i := w.at(after.Master)
	if i == none {
		w.failWithLoss("a broker that no longer exists is elected")
		return
	}
	winner, missing := &w.brokers[i], w.missingAt(i)
	wasCopying := winner.isListed && !winner.isUp // it has crashed since its last heartbeat
	if !winner.isUp && missing == "" {
		return
	}
	w.acked = lettersIn(w.acked, winner.log)
	if missing == "" || w.isAdminActing {
		return
	}
	for j := range w.size {
		holder := &w.brokers[j]
		if j == i || !strings.ContainsAny(holder.log+holder.hidden, missing) {
			continue
		}
		isUnmounted := holder.hidden != "" && !strings.ContainsAny(holder.log, missing)
		isStranger := !before.IsInSync(holder.id) && before.Had[holder.id] == 0 && !before.IsNew() // for all that the peers know
		hadAsMuch := before.Had[winner.id] >= max(1, before.Had[holder.id])
		switch isVisible := holder.isUp && !isUnmounted; {
		case w.hasForgotten && (!isVisible || isStranger):
			w.found(peersWentDown)
		case isUnmounted && (wasCopying || winner.isRunning && winner.master == j):
			w.found(slaveIsCopying)
		case isUnmounted && winner.hasLost && (before.IsInSync(winner.id) || hadAsMuch):
			w.found(allHaveLost)
		case len(holder.epochs) == 0 && w.losses > 0 && !(before.IsNew() && isVisible):
			w.found(neverInSync)
		default:
			w.failWithLoss("the winner lacks messages (holder up: %t, unmounted: %t)", holder.isUp, isUnmounted)
		}
	}
}

// checkMasterOf checks the master that a slave is told. It returns false if the model cannot go on with it.
func (w *world) checkMasterOf(slave, master int) bool {
	if master == slave {
		w.fail("a broker is told to copy its own address")
		return false
	}
	m := &w.brokers[master]
	if isKnownDead := !m.isUp && !w.beats.isAlive(searchGroup, m.id); isKnownDead && !w.brokers[slave].isRunning {
		w.fail("a starting broker is told to copy a dead master")
	}
	return true
}

// checkCut is called after a slave has cut its log to its master's.
func (w *world) checkCut(cut string, slave, master *modelBroker) {
	for _, b := range w.brokers {
		cut = lettersNotIn(cut, b.log+b.hidden)
	}
	couldTakeOver := !master.wasNeverMissed && w.record().IsInSync(slave.id)
	switch {
	case !strings.ContainsAny(cut, w.acked):
	case !master.isRunning && !couldTakeOver:
		w.found(slaveWinsRace)
	default:
		w.failWithLoss("a slave cuts the last copy of a message without an election")
	}
}

// checkWarning is called after an admin has elected a broker that lacks messages.
func (w *world) checkWarning(elected ElectionResult, winner int) {
	isFirst := len(w.brokers[winner].epochs) == 0 // nothing was recorded
	if elected.Warning == "" && !w.hasForgotten && !isFirst && w.brokers[winner].isUp {
		w.fail("controller elect loses messages without a warning")
	}
}

func (w *world) currentWait() *ElectionWait {
	return w.beats.waitOf(w.tables, w.record(), w.beats.of(w.record()))
}

// checkProgress checks a state that has settled: the group has a master, or has a reason to wait and good advice.
func (w *world) checkProgress() {
	isOutOfSync := func(b modelBroker) bool { return b.isUp && !w.record().IsInSync(b.id) }
	isHealthy := func() bool { return w.serving() != none && !slices.ContainsFunc(w.brokers[:], isOutOfSync) }
	if !w.isAnyUp() || isHealthy() {
		return
	}
	defer w.load(w.save())
	w.settle()
	switch wait := w.currentWait(); {
	case isHealthy():
	case w.serving() != none && (w.losses+w.repairs > 0 || w.lacksCommonEpoch()): // the manual says how to repair a slave
	case w.serving() != none:
		w.fail("a slave stays out of sync, although no log was damaged")
	case wait == nil:
		w.fail("the group has no master, and no wait is shown")
	default:
		w.checkReason(wait)
		waiting := w.save()
		w.followAdvice(false)
		w.load(waiting)
		w.followAdvice(true)
	}
}

// lacksCommonEpoch reports whether a slave has no epoch that its master has too. A broker files an epoch only with its
// first message, so that happens to a former master whose successor had copied nothing in controller mode.
func (w *world) lacksCommonEpoch() bool {
	isCommon := func(e epochStart) bool { return slices.Contains(w.brokers[w.serving()].epochs, e) }
	return slices.ContainsFunc(w.brokers[:], func(b modelBroker) bool {
		return b.isRunning && len(b.epochs) > 0 && !slices.ContainsFunc(b.epochs, isCommon)
	})
}

// checkReason checks that a group does not wait although all its members, or an intact in-sync one, are up.
func (w *world) checkReason(wait *ElectionWait) {
	for i, b := range w.brokers {
		if b.isUp && w.record().IsInSync(b.id) && !b.hasLost && w.missingAt(i) == "" {
			w.fail("%s, although an intact in-sync broker runs", wait.Cause)
		}
	}
	isAbsent := func(m masters.GroupMember) bool { return w.at(m.ID) == none || !w.brokers[w.at(m.ID)].isUp }
	hasLost := func(addr string) bool { return w.brokers[slices.Index(modelAddrs, addr)].hasLost }
	switch {
	case slices.ContainsFunc(w.record().Members, isAbsent), wait.Cause == Conversion:
	case wait.Cause == ShorterLog && slices.ContainsFunc(wait.Awaited, hasLost):
		w.found(storeIsAwaited)
	default:
		w.fail("%s, although all members are up", wait.Cause)
	}
}

// followAdvice acts as an operator does until the group has a master. The operator restores and starts the awaited
// brokers if possible, and runs the command otherwise. If areLost is set, those of the first wait are gone for good.
func (w *world) followAdvice(areLost bool) {
	for round := 0; w.serving() == none; round++ {
		wait := w.currentWait()
		if wait == nil || round == 4 {
			w.fail("the advice does not end the wait")
			return
		}
		isRepaired := false
		for _, addr := range wait.Awaited {
			isRepaired = w.repair(slices.Index(modelAddrs, addr), areLost && round == 0) || isRepaired
		}
		if !isRepaired && wait.Cause == ShorterLog && strings.Contains(wait.Remedy, "controller clean") {
			i := slices.Index(modelAddrs, wait.Awaited[0])
			w.halt(i, false)
			isRepaired = w.clean(w.brokers[i].id) == nil
		}
		if !isRepaired && (wait.Command == "" || !w.runCommand(wait)) {
			return
		}
		w.settle()
		w.settle()
	}
}

// repair reports whether it could bring back the store of an awaited machine.
func (w *world) repair(i int, isLost bool) bool {
	b := &w.brokers[i]
	switch {
	case b.isRetired, b.isUp && b.hidden == "":
		return false
	case isLost && b.isUp:
		b.hidden = ""
		return false
	case isLost:
		w.retire(i)
		return false
	case b.isUp:
		w.halt(i, false)
	}
	if b.hidden != "" {
		b.log, b.hidden = b.hidden, ""
	}
	w.start(i)
	return true
}

// runCommand runs the command of a wait, and checks that it gives up only messages that no disk has any more.
func (w *world) runCommand(wait *ElectionWait) bool {
	var ids []int64
	for _, arg := range wait.Args[1:] {
		id, _ := strconv.ParseInt(arg, 10, 64)
		ids = append(ids, id)
	}
	var err error
	if strings.HasSuffix(wait.Command, "elect") {
		winner := w.brokers[w.at(ids[0])]
		switch {
		case w.missingAt(w.at(ids[0])) == "" || w.hasForgotten:
		case winner.isRunning && w.brokers[winner.master].hidden != "": // it would win without the command too
		default:
			w.fail("the advice for %s elects a broker that lacks what another disk has", wait.Cause)
		}
		err = w.elect(ids[0])
	} else {
		if slices.ContainsFunc(ids, func(id int64) bool { return w.at(id) != none }) {
			w.fail("the advice for %s deletes a broker that it has not said to start", wait.Cause)
		}
		err = w.clean(ids...)
	}
	if err != nil {
		w.fail("the advice for %s is refused", wait.Cause)
	}
	return err == nil
}
