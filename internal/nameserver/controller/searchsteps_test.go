package controller

import (
	"context"
	"slices"
	"time"
)

// This file has what can happen to the group of the search.

const maxMessages = 3 // including those from before the first step

type searchStep struct {
	kind string
	who  int
	run  func()
}

// String names the brokers M, S and T. M is the first master.
func (s searchStep) String() string {
	if s.who == none {
		return s.kind
	}
	return s.kind + " " + string("MST"[s.who])
}

// The first states.

func healthyGroup(w *world) {
	for i := range w.size {
		w.start(i)
	}
	w.settle()
	w.store(true)
	w.settle()
}

func newBrokers(*world) {}

// stoppedPlainGroup has been stopped to enter controller mode. Its slaves lag.
func stoppedPlainGroup(w *world) {
	w.written, w.acked = 2, "ab"
	for i := range w.size {
		w.brokers[i].log = "a"
		w.register(i, int64(i), 0)
	}
	w.brokers[0].log = w.acked
	for i := range w.size {
		w.unlist(i)
	}
}

// steps returns what can happen next.
func (w *world) steps() (list []searchStep) {
	add := func(isPossible bool, kind string, who int, run func()) {
		if isPossible && !slices.Contains(w.without, kind) {
			list = append(list, searchStep{kind, who, run})
		}
	}
	canWrite := w.serving() != none && w.written < maxMessages
	add(true, "wait", none, func() { w.settle(); w.checkProgress() })
	add(canWrite, "append", none, func() { w.store(true) })
	add(canWrite, "killed-writing", none, func() { w.store(false) })
	add(w.isAnyUp(), "rack-cut", none, w.crashAll)
	add(w.isAnyUp(), "site-cut", none, func() { w.checkpoint(); w.crashAll(); w.restartPeers() })
	add(w.isAnyUp(), "early-site-cut", none, func() { w.crashAll(); w.restartPeers() })
	add(true, "restart-peers", none, w.restartPeers)
	add(true, "change-leader", none, w.changeLeader)
	for i := range w.size {
		b := &w.brokers[i]
		isDown := !b.isUp && !b.isRetired
		add(isDown, "start", i, func() { w.start(i) })
		add(isDown, "begin-start", i, func() { w.boot(i) })
		add(isDown, "start-unheard", i, func() { w.boot(i); w.askForRole(i, true) })
		add(b.isUp, "kill", i, func() { w.halt(i, false) })
		add(b.isUp, "crash", i, func() { w.halt(i, true) })
		add(b.isRunning, "stop", i, func() { w.beats.Unregistered(searchGroup, modelAddrs[i]); w.halt(i, false) })
		add(w.canReplicate(i), "replicate", i, func() { w.replicate(i, 1); w.awaitReport(i) })

		canLose := isDown && b.log != "" && w.losses < w.maxLosses
		lose := func(keep int) { w.ticks(b.idle, false); b.log, b.hasLost = b.log[:keep], true; w.losses++ }
		add(canLose && len(b.log) > 1, "lose-tail", i, func() { lose(len(b.log) - 1) })
		add(canLose, "lose-log", i, func() { lose(0) })
		add(canLose, "unmount", i, func() { b.hidden = b.log; lose(0) })
		add(canLose, "new-disk", i, func() { lose(0); b.id, b.epochs, b.hasLost = 0, nil, false })
		add(isDown && b.hidden != "", "remount", i, func() { b.log, b.hidden = b.hidden, "" })

		mayRepair := w.repairs == 0 && b.id != 0 && len(w.record().Members) > 1
		add(mayRepair && isDown, "clean", i, func() { _ = w.clean(b.id) })
		add(mayRepair && b.isUp && w.serving() != i, "elect", i, func() { w.ticks(2, false); _ = w.elect(b.id) })
	}
	return list
}

func (w *world) isAnyUp() bool {
	return slices.ContainsFunc(w.brokers[:], func(b modelBroker) bool { return b.isUp })
}

func (w *world) crashAll() {
	for i := range w.size {
		if w.brokers[i].isUp {
			w.halt(i, true)
		}
	}
}

// at returns the machine of a member, or none if its store no longer exists.
func (w *world) at(id int64) int {
	return slices.IndexFunc(w.brokers[:], func(b modelBroker) bool { return b.id == id && !b.isRetired })
}

func (w *world) retire(i int) {
	w.brokers[i] = modelBroker{isRetired: true, master: none, isListed: w.brokers[i].isListed}
}

func (w *world) clean(ids ...int64) error {
	err := w.handlers.Clean(context.Background(), searchGroup, ids)
	for _, id := range ids {
		if i := w.at(id); err == nil && i != none {
			w.retire(i)
		}
	}
	w.repairs++
	return err
}

// elect makes one attempt, as mqadmin does.
func (w *world) elect(id int64) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	missing := w.missingAt(w.at(id))
	w.isAdminActing = true
	elected, err := w.handlers.elect(ctx, searchGroup, electionRequest{id: id, designated: true})
	w.isAdminActing = false
	if err == nil && missing != "" {
		w.checkWarning(elected, w.at(id))
	}
	w.deliver()
	w.repairs++
	return err
}
