package failover

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/timing"
	"namesrv/internal/util/wait"
)

// electionWrites is the election timeout, counted in writes. A candidate stores its term and its vote with three writes,
// and then each voter does the same. One more is for a write that was already under way.
const electionWrites = 7

// transferTrips is the minimum timeout of a leadership transfer, in round trips: one for a request in flight, one for
// the remaining entries, one to start the election, and one to spare.
const transferTrips = 4

// TimeoutTuner gives an election the time that the disks need, and a leadership transfer the time that the network needs.
type TimeoutTuner struct {
	*dependencies

	mu       sync.Mutex    // guards the field below, and orders the changes of Raft's timeouts
	majority time.Duration // write time of the slowest voter that a candidate needs; 0 while there is a leader
}

// Adjust must be called after each write to the Raft log, and when this member gains or loses the leadership.
func (t *TimeoutTuner) Adjust() {
	if !t.Raft.IsStarted() {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	old, write := t.Elections.Timeouts(), max(t.Disk.WriteTimes().Usual, t.majority)
	next := stretch(t.Limits.Profile, old, write, t.Raft.Role() == raft.Leader)
	if next == old {
		return
	}
	if err := t.Elections.SetTimeouts(next); err != nil {
		t.Log.Warn("failed to adjust Raft timeouts for disk latency", "error", err)
	}
}

// stretch returns Raft's settings with the timeouts for the given write time.
//
// A follower waits half of the election timeout for a leader, so that it does not compete with a candidate that is still
// storing its own vote. A leader keeps the heartbeat timeout of the profile, because Raft derives from it how often to
// send heartbeats. On a leader, Raft uses the election timeout only to limit a leadership transfer.
func stretch(p timing.Profile, rc raft.ReloadableConfig, write time.Duration, isLeader bool) raft.ReloadableConfig {
	minimum := p.Election
	if isLeader {
		minimum = max(minimum, transferTrips*p.RoundTrip)
	}
	want := max(minimum, electionWrites*write)
	// Raft restarts a candidate's timer when the timeouts get shorter, so they must not follow each small change.
	isSlightlyShorter := want <= rc.ElectionTimeout && want >= rc.ElectionTimeout/2
	if !isSlightlyShorter || want == minimum {
		rc.ElectionTimeout = want
	}
	rc.HeartbeatTimeout = p.Heartbeat
	if !isLeader {
		rc.HeartbeatTimeout = max(p.Heartbeat, rc.ElectionTimeout/2)
	}
	return rc
}

// run asks the voters for their write times while this member is a candidate. A candidate with a fast disk would
// otherwise give up each election before a slow voter has stored its vote.
func (t *TimeoutTuner) run() {
	for wait.Tick(t.ctx, t.Limits.Election/2) {
		var majority time.Duration
		switch {
		case t.Raft.Leader() != "":
		case t.Raft.Role() == raft.Candidate:
			majority = t.majorityWriteTime()
		default:
			continue
		}
		t.mu.Lock()
		t.majority = majority
		t.mu.Unlock()
		t.Adjust()
	}
}

// majorityWriteTime returns the time in which a majority of the voters can write, or 0 if no majority responds.
func (t *TimeoutTuner) majorityWriteTime() time.Duration {
	voters := t.Raft.Members().Voters()
	var times []time.Duration
	for _, st := range t.Statuses.OfAll(t.ctx, voters) {
		if st != nil {
			times = append(times, time.Duration(st.UsualWriteNanos))
		}
	}
	if len(times) < voters.Majority() {
		return 0
	}
	slices.Sort(times)
	return times[voters.Majority()-1]
}
