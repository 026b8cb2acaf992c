package failover

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/transport"
	"namesrv/internal/membership"
	"namesrv/internal/util/fanout"
	"namesrv/internal/util/wait"
)

// A dead host closes no connections. Raft checks for a silent leader at random intervals, so each voter needs up to three
// heartbeat timeouts to notice. Here, the voters query each other after exactly one. If a majority has received nothing for
// that long, they replace the leader. That includes one that has merely stalled, and would have kept its Raft lease if it
// had resumed before their own timers fired. Writes in flight then find their outcome in the log.

// watchSilence runs until the node stops.
func (c *CrashDetector) watchSilence() {
	interval := c.Limits.Heartbeat / 2
	for wait.Tick(c.ctx, interval) {
		last := c.Elections.LastContact()
		isDueSoon := c.untilTimeout(last) < interval
		if isDueSoon && c.staysSilent(c.ctx, last) && c.isBestCandidate(last) && c.isSilentSince(last) {
			c.Log.Info("a majority finds the leader silent: starting an election", "leader", last.Leader)
			c.Elections.StartElectionAfter(c.ctx, last.Term)
		}
	}
}

func (c *CrashDetector) untilTimeout(last transport.LeaderContact) time.Duration {
	return c.Elections.Timeouts().HeartbeatTimeout - time.Since(last.At)
}

// isSilentSince reports whether no message from a leader has followed a contact, and no election has begun.
func (c *CrashDetector) isSilentSince(last transport.LeaderContact) bool {
	return last.Leader != "" && c.Raft.Term() == last.Term && c.Elections.LastContact() == last
}

// staysSilent waits until a contact is one heartbeat timeout old, and reports whether it is still the last one.
func (c *CrashDetector) staysSilent(ctx context.Context, last transport.LeaderContact) bool {
	return c.isSilentSince(last) && wait.Sleep(ctx, c.untilTimeout(last)) && c.isSilentSince(last)
}

// isBestCandidate reports whether a majority of the voters finds the leader silent, and this member ranks first among
// them. They all reach the same ranking, so their votes do not split.
func (c *CrashDetector) isBestCandidate(last transport.LeaderContact) bool {
	voters := c.Raft.Members().Voters()
	own, err := c.Statuses.Own()
	if err != nil || !voters.Has(c.Self) {
		return false
	}
	heartbeatInterval := c.Limits.Heartbeat / 5 // Raft's longest; another voter's silence can begin this much later
	ctx, cancel := context.WithTimeout(c.ctx, heartbeatInterval+c.Limits.RoundTrip)
	defer cancel()
	witnesses := fanout.Map(voters.Without(c.Self).Without(last.Leader), func(s raft.Server) *clusterpb.StatusReply {
		status := new(clusterpb.StatusReply)
		r, err := c.Peers.Call(ctx, s, transport.KindSilent, binary.BigEndian.AppendUint64(nil, last.Term))
		if rpc.Decode(r, err, status) != nil {
			return nil
		}
		return status
	})
	agreeing := append(slices.DeleteFunc(witnesses, func(s *clusterpb.StatusReply) bool { return s == nil }), own)
	return len(agreeing) >= voters.Majority() && slices.MinFunc(agreeing, compareCandidates) == own
}

// compareCandidates sorts the longest log first, because nobody votes for a shorter one, and slow disks last.
func compareCandidates(a, b *clusterpb.StatusReply) int {
	const slow = int64(membership.SlowWrite)
	return cmp.Or(
		cmp.Compare(b.LastIndex, a.LastIndex),
		cmp.Compare(a.UsualWriteNanos/slow, b.UsualWriteNanos/slow),
		cmp.Compare(a.Member, b.Member),
	)
}

// ServeSilent responds with this member's status if it, too, finds the leader of a term silent.
func (c *CrashDetector) ServeSilent(ctx context.Context, req transport.Request) transport.Response {
	last := c.Elections.LastContact()
	isSameTerm := len(req.Payload) == 8 && binary.BigEndian.Uint64(req.Payload) == last.Term
	if !isSameTerm || !c.staysSilent(ctx, last) {
		return rpc.Failure(errors.New("the leader is not silent"), transport.StatusError)
	}
	status, err := c.Statuses.Own()
	if err != nil {
		return rpc.Failure(err, transport.StatusError)
	}
	return rpc.Success(status)
}
