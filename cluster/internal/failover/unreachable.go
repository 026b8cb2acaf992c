package failover

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/internal/util/fanout"
)

// servesMajority reports whether most voters respond and are not isolated.
func servesMajority(voters []*clusterpb.StatusReply) bool {
	served := 0
	for _, st := range voters {
		if st != nil && !st.Isolated {
			served++
		}
	}
	return 2*served > len(voters)
}

// leaveIfUnreachable hands over the leadership if no majority can connect to this member. Raft uses only connections that
// the leader opens, so it sees no fault, but the followers need their own to read and write.
func (d *SlowLeaderDetector) leaveIfUnreachable(term uint64, voters applier.Members) {
	self, _ := voters.Find(d.Self)
	others, committed := voters.Without(d.Self), d.Raft.CommitIndex()
	trials := make(chan []*clusterpb.StatusReply, 1)
	go func() { trials <- fanout.Map(others, d.requestTrial) }()
	// In this order, so that a fault that affects all links and ends in between causes no handover.
	isLinked := fanout.Map(others, func(s raft.Server) bool { return d.isLinked(s, others, voters.Majority()-1) })
	reachesSelf := fanout.Map(others, func(s raft.Server) bool { return d.Reaches(d.ctx, s, self) })

	var next raft.Server
	reachedBy, fastest := 1, never
	for i, st := range <-trials {
		canLead := isLinked[i] && st != nil && st.LastIndex >= committed
		if reachesSelf[i] {
			reachedBy++ // not a successor, because leaveIfSlow could make it hand the leadership back
		} else if commit := time.Duration(st.GetCommitNanos()); canLead && commit < fastest {
			next, fastest = others[i], commit
		}
	}
	if reachedBy >= voters.Majority() || next.ID == "" || d.Raft.Term() != term {
		return
	}
	d.Log.Warn("transferring leadership because too few voters can connect to this peer: check its firewall and DNS name",
		"to", applier.NodeOf(next.ID), "address", self.Address)
	ctx, cancel := context.WithTimeout(d.ctx, 2*d.Limits.Isolation+d.Elections.Timeouts().ElectionTimeout)
	defer cancel()
	if err := (&LeadershipTransfer{d.dependencies}).transfer(ctx, next); err != nil {
		d.Log.Warn("failed to transfer leadership to another voter", "error", err)
	}
}

// isLinked reports whether a voter has working links in both directions to enough other members of a group.
func (d *SlowLeaderDetector) isLinked(voter raft.Server, group applier.Members, needed int) bool {
	return fanout.Quorum(d.ctx, group.Without(string(voter.ID)), needed, func(ctx context.Context, s raft.Server) bool {
		return d.Reaches(ctx, s, voter) && d.Reaches(ctx, voter, s)
	})
}
