package failover

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/health"
	"namesrv/internal/util/fanout"
	"namesrv/internal/util/wait"
)

const (
	progressInterval = 2 * time.Second
	slowCommit       = 500 * time.Millisecond // a leader that is faster stays
	slowDisk         = slowCommit / 2         // a commit takes two writes in a row
	fasterBy         = 4                      // factor by which a successor must beat it
	never            = time.Hour              // stands for the time of a commit that fails
)

// SlowLeaderDetector replaces a leader that cannot commit. Heartbeats are small and need no disk, so Raft would keep such a leader
// forever. When any voter has trouble, the voters hold a trial: each measures how long it would need to commit a large
// entry. The leader hands over to one that is much faster, whatever the cause. Faults that affect all equally change nothing.
type SlowLeaderDetector struct {
	*dependencies
	reconnected time.Time // start of the isolation in which run last closed the connections

	mu     sync.Mutex           // guards the field below
	narrow map[string]time.Time // when a link last lost a large request but not a small one, by node ID
}

// run runs at every member, because a trial also tells the doctor which links lose large packets.
func (d *SlowLeaderDetector) run() {
	for wait.Sleep(d.ctx, progressInterval) {
		switch term := d.Raft.Term(); {
		case d.Raft.IsRaftLeader():
			d.checkLeadership(term)
		case d.Health.IsTroubled():
			d.commitTime(d.ctx, 0)
		}
	}
}

// checkLeadership polls the voters, and holds the trials that their statuses call for.
func (d *SlowLeaderDetector) checkLeadership(term uint64) {
	voters, logged := d.Raft.Members().Voters(), d.Raft.LastIndex()
	if len(voters) < 3 { // every commit needs all of them
		return
	}
	statuses := d.Statuses.OfAll(d.ctx, voters)
	var trial sync.WaitGroup // each trial can wait out several timeouts, so neither may delay the other
	defer trial.Wait()
	if slices.ContainsFunc(statuses, (*clusterpb.StatusReply).GetIsolated) && !servesMajority(statuses) {
		trial.Go(func() { d.leaveIfUnreachable(term, voters) })
	}
	if d.hasTrouble(statuses, logged) {
		d.leaveIfSlow(term)
	}
}

// hasTrouble reports whether a trial is worth its cost. logged is the last log index before the poll.
func (d *SlowLeaderDetector) hasTrouble(statuses []*clusterpb.StatusReply, logged uint64) bool {
	isSilentOrTroubled := func(st *clusterpb.StatusReply) bool { return st == nil || st.Troubled }
	if d.ownWriteTime() >= slowDisk || slices.ContainsFunc(statuses, isSilentOrTroubled) {
		return true
	}
	isPending := func() bool { return d.Raft.CommitIndex() < logged }
	return isPending() && wait.Sleep(d.ctx, slowCommit) && isPending()
}

// ownWriteTime ignores old writes, because all disks may have recovered since.
func (d *SlowLeaderDetector) ownWriteTime() time.Duration {
	if writes := d.Disk.WriteTimes(); writes.Age <= progressInterval+health.SampleInterval {
		return writes.Usual
	}
	return 0
}

// leaveIfSlow hands over the leadership without Raft's transfer, whose steps would each wait for a commit.
func (d *SlowLeaderDetector) leaveIfSlow(term uint64) {
	write := d.ownWriteTime()
	own := d.commitTime(d.ctx, write)
	if own < slowCommit {
		return
	}
	d.ProbeRead()
	next, best := d.fasterVoter(own)
	if best != nil && write >= slowDisk && d.isDiskFastAgain() {
		return
	}
	// A slow leader notices late that it has been replaced.
	if best != nil && d.Raft.Term() == term && best.Term == term {
		d.Log.Warn("transferring leadership because another voter could commit writes much faster",
			"to", applier.NodeOf(next.ID), "commit", describeCommit(own))
		if err := d.Elections.RequestElection(next); err != nil {
			d.Log.Warn("failed to transfer leadership to another voter", "error", err)
		}
	} else if own == never {
		d.reconnectOnce()
	}
}

// isDiskFastAgain measures the disk anew. When shared storage recovers, the voter that writes first only seems faster.
func (d *SlowLeaderDetector) isDiskFastAgain() bool {
	d.tasks.Go(d.ProbeDisk)
	return holdsWithin(d.ctx, slowDisk, func() bool { return d.Disk.WriteTimes().Usual < slowDisk })
}

// fasterVoter returns the voter with the longest log among those that could commit much faster. best is nil if there is none.
func (d *SlowLeaderDetector) fasterVoter(own time.Duration) (next raft.Server, best *clusterpb.StatusReply) {
	others := d.otherVoters()
	for i, st := range fanout.Map(others, d.requestTrial) {
		isFaster := st != nil && time.Duration(st.CommitNanos) < own/fasterBy
		if isFaster && st.LastIndex > best.GetLastIndex() {
			next, best = others[i], st
		}
	}
	return next, best
}

// reconnectOnce closes the Raft connections of a leader that has been isolated for a while. Only the old connections that
// carry its heartbeats may still work, for example if a TLS handshake is too large for the link.
func (d *SlowLeaderDetector) reconnectOnce() {
	isolated := d.Health.Isolation()
	isLasting := isolated != nil && time.Since(isolated.Since) > d.Limits.Isolation+progressInterval
	if isLasting && !isolated.Since.Equal(d.reconnected) {
		d.reconnected = isolated.Since
		d.Network.CloseRaft()
	}
}

func describeCommit(d time.Duration) string {
	if d == never {
		return "fails"
	}
	return d.Round(time.Millisecond).String()
}
