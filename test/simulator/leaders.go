package simulator

import "time"

// With one fault at a time, every election has a known cause. This file has those causes, and checks that a failed
// leader is replaced in time, and a healthy one never.

// ExpectSingleFaults enables the checks that hold only if faults do not overlap. From then on, only FailLeader and
// HandOver may cause an election.
func ExpectSingleFaults() Step {
	return action("ExpectSingleFaults", func(w *world) {
		w.hasSingleFaults, w.expectedElections = true, w.timeline.lastElection().number
		for w.sleep(w.ctx, sampleTime) {
			isExpected := w.timeline.lastElection().number <= w.expectedElections
			w.expect(keepsLeader, isExpected, "", "%s was elected although the leader was healthy", w.lastLeader())
		}
	})
}

// Limits from a fault until the next leader is ready, with the LAN profile and without the network's latency.
const (
	afterExit    = 400 * time.Millisecond // less than the heartbeat timeout
	afterSilence = 800 * time.Millisecond
	perSplitVote = time.Second // the longest election timeout
)

// leaderFaults has the faults of hitFaults that cost a peer the leadership, and how long that may take.
var leaderFaults = map[string]time.Duration{
	"crash": afterExit, "stop": afterExit,
	"power off": afterSilence, "pause": afterSilence, "isolate": afterSilence, "cut outputs": afterSilence,
	"disk hangs": recoveryTime, "disk full": recoveryTime, "disk slow": recoveryTime, "narrow all": recoveryTime,
	"block all": recoveryTime,
}

// FailLeader applies one of leaderFaults to the leader, and expects exactly one election.
func FailLeader(fault string) Step {
	return step("FailLeader", func(w *world) func() {
		before := w.timeline.lastElection()
		w.expectedElections++
		w.spawn(func() { w.checkFailover(before, leaderFaults[fault]) })
		return w.apply(hitFaults[fault](before.winner, ""))
	}, fault)
}

// checkFailover keeps writing, because some faults show only then, and checks when the next leader is ready.
func (w *world) checkFailover(before election, limit time.Duration) {
	old, began := w.peer(before.winner), time.Now()
	for w.lastLeader() == old && time.Since(began) < w.recoveryLimit() && w.sleep(w.ctx, time.Second) {
		w.spawn(func() { old.put("failing", old.name, time.Since(w.began).String()+padding) })
	}
	next := w.timeline.lastElection()
	w.expect(replacesLeader, next.winner != old.name, old.name, "%s has no successor", old)
	if w.hidesHostLoss() {
		splitVotes, took := min(next.term-before.term-1, 2), next.at.Sub(began)
		limit += 10*w.roundTrip() + time.Duration(splitVotes)*perSplitVote
		w.expect(replacesLeader, took <= limit, old.name, "%s was replaced after %v, want %v", old, took, limit)
	}
}

// FailFollower applies one of hitFaults to a follower, or to its link to the leader.
func FailFollower(fault string) Step {
	return step("FailFollower", func(w *world) func() {
		leader := w.lastLeader()
		return w.apply(hitFaults[fault](w.otherThan(leader).name, leader.name))
	}, fault)
}

// SlowFollower slows down a follower's disk, but lets it keep up with the log. A write makes it notice.
func SlowFollower() Step {
	return step("SlowFollower", func(w *world) func() {
		w.spawn(w.lastLeader().startWrite)
		return w.apply(DiskSlow(w.otherThan(w.lastLeader()).name, 0.4))
	})
}

// HandOver runs "namesrv cluster transfer" without a target. Unlike Transfer, it does not count as a fault.
func HandOver() Step {
	return action("HandOver", func(w *world) {
		w.expectedElections++
		w.expect(obeysAdmins, w.post("/v1/leader", "{}"), "", "%s has not transferred the leadership", w.lastLeader())
	})
}
