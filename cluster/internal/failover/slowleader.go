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
func (p *SlowLeaderDetector) run() {
	for wait.Sleep(p.ctx, progressInterval) {
		switch term := p.Raft.Term(); {
		case p.Raft.IsRaftLeader():
			p.checkLeadership(term)
		case p.Health.IsTroubled():
			p.commitTime(p.ctx, 0)
		}
	}
}

// checkLeadership polls the voters, and holds the trials that their statuses call for.
func (p *SlowLeaderDetector) checkLeadership(term uint64) {
	voters, logged := p.Raft.Members().Voters(), p.Raft.LastIndex()
	if len(voters) < 3 { // every commit needs all of them
		return
	}
	statuses := p.Statuses.OfAll(p.ctx, voters)
	var trial sync.WaitGroup // each trial can wait out several timeouts, so neither may delay the other
	defer trial.Wait()
	if slices.ContainsFunc(statuses, (*clusterpb.StatusReply).GetIsolated) && !servesMajority(statuses) {
		trial.Go(func() { p.leaveIfUnreachable(term, voters) })
	}
	if p.hasTrouble(statuses, logged) {
		p.leaveIfSlow(term)
	}
}

// hasTrouble reports whether a trial is worth its cost. logged is the last log index before the poll.
func (p *SlowLeaderDetector) hasTrouble(statuses []*clusterpb.StatusReply, logged uint64) bool {
	isSilentOrTroubled := func(st *clusterpb.StatusReply) bool { return st == nil || st.Troubled }
	if p.ownWriteTime() >= slowDisk || slices.ContainsFunc(statuses, isSilentOrTroubled) {
		return true
	}
	isPending := func() bool { return p.Raft.CommitIndex() < logged }
	return isPending() && wait.Sleep(p.ctx, slowCommit) && isPending()
}

// ownWriteTime ignores old writes, because all disks may have recovered since.
func (p *SlowLeaderDetector) ownWriteTime() time.Duration {
	if writes := p.Disk.WriteTimes(); writes.Age <= progressInterval+health.SampleInterval {
		return writes.Usual
	}
	return 0
}

// leaveIfSlow hands over the leadership without Raft's transfer, whose steps would each wait for a commit.
func (p *SlowLeaderDetector) leaveIfSlow(term uint64) {
	write := p.ownWriteTime()
	own := p.commitTime(p.ctx, write)
	if own < slowCommit {
		return
	}
	p.ProbeRead()
	next, best := p.fasterVoter(own)
	if best != nil && write >= slowDisk && p.isDiskFastAgain() {
		return
	}
	// A slow leader notices late that it has been replaced.
	if best != nil && p.Raft.Term() == term && best.Term == term {
		p.Log.Warn("transferring leadership because another voter could commit writes much faster",
			"to", applier.NodeOf(next.ID), "commit", describeCommit(own))
		if err := p.Elections.RequestElection(next); err != nil {
			p.Log.Warn("failed to transfer leadership to another voter", "error", err)
		}
	} else if own == never {
		p.reconnectOnce()
	}
}

// isDiskFastAgain measures the disk anew. When shared storage recovers, the voter that writes first only seems faster.
func (p *SlowLeaderDetector) isDiskFastAgain() bool {
	p.tasks.Go(p.ProbeDisk)
	return holdsWithin(p.ctx, slowDisk, func() bool { return p.Disk.WriteTimes().Usual < slowDisk })
}

// fasterVoter returns the voter with the longest log among those that could commit much faster. best is nil if there is none.
func (p *SlowLeaderDetector) fasterVoter(own time.Duration) (next raft.Server, best *clusterpb.StatusReply) {
	others := p.otherVoters()
	for i, st := range fanout.Map(others, p.requestTrial) {
		isFaster := st != nil && time.Duration(st.CommitNanos) < own/fasterBy
		if isFaster && st.LastIndex > best.GetLastIndex() {
			next, best = others[i], st
		}
	}
	return next, best
}

// reconnectOnce closes the Raft connections of a leader that has been isolated for a while. Only the old connections that
// carry its heartbeats may still work, for example if a TLS handshake is too large for the link.
func (p *SlowLeaderDetector) reconnectOnce() {
	isolated := p.Health.Isolation()
	isLasting := isolated != nil && time.Since(isolated.Since) > p.Limits.Isolation+progressInterval
	if isLasting && !isolated.Since.Equal(p.reconnected) {
		p.reconnected = isolated.Since
		p.Network.CloseRaft()
	}
}

func describeCommit(d time.Duration) string {
	if d == never {
		return "fails"
	}
	return d.Round(time.Millisecond).String()
}
