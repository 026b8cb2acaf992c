package cluster

import (
	"slices"
	"sync"
	"time"

	"namesrv/internal/wait"

	"github.com/hashicorp/raft"
)

const (
	// electionWrites is the election timeout, counted in writes. A candidate stores its term and its vote with three
	// writes, and then each voter does the same. One more is for a write that was already under way.
	electionWrites = 7
)

// timeouts holds what adjustTimeouts needs besides the write time of this member.
type timeouts struct {
	mu       sync.Mutex    // this mutex guards the field below, and puts the changes of Raft's timeouts in order
	majority time.Duration // write time of the slowest voter that a candidate needs; 0 while there is a leader
}

// adjustTimeouts gives an election the time that the disks need. With fast disks, Raft has the timeouts of the profile.
func (n *Node) adjustTimeouts() {
	r := n.state.raft()
	if r == nil {
		return
	}
	n.timeouts.mu.Lock()
	defer n.timeouts.mu.Unlock()
	old := r.ReloadableConfig()
	next := n.cfg.Profile.stretch(old, max(n.WriteTime(), n.timeouts.majority), r.State() == raft.Leader)
	if next == old {
		return
	}
	if err := r.ReloadConfig(next); err != nil {
		n.log.Warn("adjust the timeouts of Raft to the disks", "error", err)
	}
}

// stretch returns Raft's settings with the timeouts for the given write time.
//
// A follower waits half of the election timeout for a leader, so that it does not compete with a candidate that is still
// storing its own vote. A leader keeps the heartbeat timeout of the profile, because Raft derives from it how often to
// send heartbeats.
func (p Profile) stretch(rc raft.ReloadableConfig, write time.Duration, isLeader bool) raft.ReloadableConfig {
	// Raft restarts a candidate's timer when the timeouts get shorter, so they must not follow each small change.
	if want := max(p.Election, electionWrites*write); want > rc.ElectionTimeout || want < rc.ElectionTimeout/2 || want == p.Election {
		rc.ElectionTimeout = want
	}
	rc.HeartbeatTimeout = p.Heartbeat
	if !isLeader {
		rc.HeartbeatTimeout = max(p.Heartbeat, rc.ElectionTimeout/2)
	}
	return rc
}

// watchVoterDisks asks the voters for their write times while this member is a candidate. A candidate with a fast disk
// would otherwise give up each election before a slow voter has stored its vote.
func (n *Node) watchVoterDisks(r *raft.Raft) {
	for wait.Sleep(n.ctx, n.cfg.Profile.Election/2) {
		var majority time.Duration
		switch {
		case raft.ServerID(n.state.Leader()) != "":
		case r.State() == raft.Candidate:
			majority = n.majorityWriteTime()
		default:
			continue
		}
		n.timeouts.mu.Lock()
		n.timeouts.majority = majority
		n.timeouts.mu.Unlock()
		n.adjustTimeouts()
	}
}

// majorityWriteTime returns the time in which a majority of the voters can write; 0 if no majority answers.
func (n *Node) majorityWriteTime() time.Duration {
	voters := n.state.Members().Voters()
	var times []time.Duration
	for _, st := range n.statuses.OfAll(n.ctx, voters) {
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

// probeKey is the key in the Raft log file that an idle member writes to measure its disk. Nobody reads it.
// Package disk takes a key of less than 8 bytes for damage.
var probeKey = []byte("LastDiskProbe")

// WriteTime returns how long a write to the Raft log takes at this peer: each of the last three took at least this long.
func (n *Node) WriteTime() time.Duration {
	return n.disk.WriteTimes().Usual
}

// wrote is called after each write to the Raft log file.
func (n *Node) wrote(kind string, took time.Duration) {
	n.metrics.countWrite(kind, took)
	n.disk.RecordWrite(took)
	n.adjustTimeouts()
}

// watchDisk keeps [Node.WriteTime] current while nothing else is written.
func (n *Node) watchDisk() {
	n.disk.RunProbes(func() { _ = n.state.running.Load().store.Set(probeKey, []byte{1}) })
}
