package cluster

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
	"namesrv/internal/fanout"
)

// ReadIndex returns once this peer has applied everything that was committed on any peer before the call. Reads of the
// state machine are then linearizable.
//
// The arguments are the keys of clients, such as brokers, that have just sent a request. The leader extends the
// deadlines after which it would remove them. The first result is true if one of these clients is not registered, or is
// about to be removed.
//
// ReadIndex returns [ErrNoLeader] if this takes longer than 2 s, or 8 s with the WAN profile. This peer is then alone, and
// later calls fail immediately, until aloneWatch has got current tables again.
func (n *Node) ReadIndex(ctx context.Context, renew ...string) (expiring bool, err error) {
	ended := make(chan error, 1)
	var refused []string
	n.rounds.add(renew, false, func(res *clusterpb.ReadIndexReply, err error) { refused = res.GetNotRenewed(); ended <- err })
	select {
	case err := <-ended:
		return slices.ContainsFunc(renew, func(key string) bool { return slices.Contains(refused, key) }), err
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// AfterReadIndex does the same as ReadIndex, for callers that must not wait. It returns immediately, and calls the
// given function when ReadIndex would return. This function must not block.
func (n *Node) AfterReadIndex(done func(error)) {
	n.rounds.add(nil, false, func(_ *clusterpb.ReadIndexReply, err error) { done(err) })
}

// UseLease counts a query, and reports whether this peer has a lease. Reads of the state machine are then linearizable, unless
// a clock fails. See package lease.
func (n *Node) UseLease() bool { return n.lease.Use() }

func (n *Node) askForLease(done func(granted bool)) {
	n.rounds.add(nil, true, func(res *clusterpb.ReadIndexReply, err error) { done(err == nil && res.HasLease) })
}

// leaseLevel is the feature level from which every member would wait for leases as a new leader.
const leaseLevel = 5

// runRound runs one read-index round. It returns when the read index is known. The next round can then begin while this
// peer still applies the log up to that index.
func (n *Node) runRound(r *round) {
	res, err := n.awaitReadIndex(r, r.began)
	go func() {
		if err == nil {
			err = n.finishRead(res, r.began)
		}
		for _, done := range r.reads {
			done(res, err)
		}
	}()
}

// awaitReadIndex gets a read index for a round that began at the given time of n.clock. It tries until this peer is alone.
func (n *Node) awaitReadIndex(r *round, began time.Duration) (*clusterpb.ReadIndexReply, error) {
	for {
		if err := n.health.Unavailable(); err != nil {
			return nil, err
		}
		res, err := n.readIndexOnce(r, began)
		if err == nil {
			return res, nil
		}
		n.health.Await(n.ctx, began, err)
	}
}

// finishRead applies the log up to the read index of a round, and tells aloneWatch the result.
func (n *Node) finishRead(res *clusterpb.ReadIndexReply, began time.Duration) error {
	if rt := n.state.running.Load(); res.Term != 0 && rt.raft.CommitIndex() < res.Index && res.Index <= rt.raft.LastIndex() {
		ctx, cancel := context.WithTimeout(n.ctx, n.timeLeft(began))
		defer cancel()
		rt.transport.Committed(ctx, res.Index, res.Term)
	}
	if err := n.catchUp(res.Index, began); err != nil {
		n.health.Failed(began, err)
		return cmp.Or(n.health.Unavailable(), ErrNoLeader)
	}
	n.health.Succeeded()
	return nil
}

// catchUp waits until this peer has applied the log up to a read index. It fails when the time of an attempt
// that began at the given time of n.clock is over.
func (n *Node) catchUp(index uint64, began time.Duration) error {
	for n.machine.Applied.Get() < index {
		left := n.timeLeft(began)
		if left <= 0 || n.ctx.Err() != nil {
			return n.whyBehind()
		}
		ctx, cancel := context.WithTimeout(n.ctx, left)
		waited := time.Now()
		_ = n.machine.Applied.Wait(ctx, index) // the loop checks the result, because the process may have been paused
		cancel()
		n.metrics.applyWait.Observe(time.Since(waited).Seconds())
	}
	return nil
}

// whyBehind returns health.ErrBehind, or the failure of the disk that keeps this member from storing the leader's snapshot.
func (n *Node) whyBehind() error {
	if failure := n.state.running.Load().store.SnapshotFailure(); failure != nil {
		return failure
	}
	return health.ErrBehind
}

// timeLeft returns how much longer an attempt to get current tables may take that began at the given time of n.clock.
func (n *Node) timeLeft(began time.Duration) time.Duration {
	return began + n.limits.Alone - n.clock.Now()
}

// becomeCurrent makes one attempt to get a read index, and to apply the log up to it.
func (n *Node) becomeCurrent() error {
	began := n.clock.Now()
	res, err := n.readIndexOnce(new(round), began)
	if err != nil {
		return err
	}
	return n.catchUp(res.Index, began)
}

// readIndexOnce gets a read index from the voters if this peer is the leader, and otherwise from the leader.
func (n *Node) readIndexOnce(r *round, began time.Duration) (res *clusterpb.ReadIndexReply, err error) {
	rt := n.state.raft()
	if rt == nil {
		return res, n.state.NoLeader()
	}
	if failure := n.disk.Failure(); failure != nil {
		return res, failure
	}
	ctx, cancel := context.WithTimeout(n.ctx, min(n.limits.Request, n.timeLeft(began)))
	defer cancel()
	applied := n.machine.Applied.Get()
	metrics, asked := n.metrics.asFollower, time.Now()
	request := &clusterpb.ReadIndexRequest{Term: rt.CurrentTerm(), Renew: r.renew, WantsLease: r.wantsLease}
	if rt.State() == raft.Leader {
		metrics = n.metrics.asLeader
		res, err = n.readIndexAsLeader(ctx, n.MemberID(), request)
	} else {
		res, err = n.readIndexAsFollower(ctx, request)
		if err == nil && res.Index < applied {
			err = n.stopper.Retire(Contradicted, "it has applied log entry %d, but the leader has committed only %d", applied, res.Index)
		}
	}
	n.lease.Measured(time.Since(asked))
	metrics.update(len(r.reads), time.Since(asked), err)
	return res, err
}

// readIndexAsLeader answers a member that asks for a read index. The result covers everything that was committed on any
// peer before the member asked. To make sure of this, this leader asks other voters for their terms. If a majority
// is still in the term of this leader, no newer leader had committed anything when the member asked. The request has the
// term of the member when it asked.
//
// raft.VerifyLeader is not enough: it also counts answers to earlier requests, and answers of members that are not
// voters.
func (n *Node) readIndexAsLeader(ctx context.Context, member string, req *clusterpb.ReadIndexRequest) (*clusterpb.ReadIndexReply, error) {
	leaderTerm := n.machine.NoopTerm.Load() // a new leader knows the commit index only after it has applied an entry of its own term
	if !(leaderTerm != 0 && n.state.ReadyTerm() == leaderTerm) {
		return nil, ErrNoLeader
	}
	res := &clusterpb.ReadIndexReply{HasLease: req.WantsLease && n.FeatureLevel() >= leaseLevel && n.leases.Grant(), Term: leaderTerm}
	res.Index = n.state.raft().CommitIndex()
	if !n.majorityIn(ctx, leaderTerm, member, req.Term) || !(leaderTerm != 0 && n.state.ReadyTerm() == leaderTerm) {
		return nil, ErrNoLeader
	}
	if len(req.Renew) > 0 {
		res.NotRenewed = n.cfg.Renewer.Renew(req.Renew)
	}
	return res, nil
}

// majorityIn reports whether a majority of the voters is still in the term in which this node leads. It does not ask
// the member that wants the read index, because that member's request already contained its term.
func (n *Node) majorityIn(ctx context.Context, term uint64, member string, memberTerm uint64) bool {
	voters := n.state.Members().Voters()
	others := voters.Without(n.MemberID())
	if memberTerm == term {
		others = others.Without(member)
	}
	alreadyAgree := len(voters) - len(others) // this leader, and usually the member that asks
	missing := voters.Majority() - alreadyAgree
	return fanout.Quorum(ctx, others, missing, func(ctx context.Context, s raft.Server) bool { return n.peers.TermOf(ctx, s) == term })
}

// readIndexAsFollower asks the leader for a read index.
func (n *Node) readIndexAsFollower(ctx context.Context, req *clusterpb.ReadIndexRequest) (*clusterpb.ReadIndexReply, error) {
	raw, err := proto.Marshal(req)
	if err != nil {
		return nil, err
	}
	r, err := n.peers.CallLeader(ctx, peer.KindReadIndex, raw)
	var reply clusterpb.ReadIndexReply
	err = rpc.Decode(r, err, &reply)
	return &reply, err
}

// serveReadIndex answers a follower that asks for a read index. If this peer is not the leader, the answer is an error.
func (n *Node) serveReadIndex(ctx context.Context, req peer.Request) peer.Response {
	var in clusterpb.ReadIndexRequest
	if err := proto.Unmarshal(req.Payload, &in); err != nil {
		return rpc.Failure(err, peer.StatusError)
	}
	res, err := n.readIndexAsLeader(ctx, req.From, &in)
	if err != nil {
		return rpc.Failure(err, peer.StatusNoLeader)
	}
	return rpc.Success(res)
}

// HasBeenCurrent reports whether this peer has caught up with all committed log entries at least once since its start.
// Before that, clients could get older data from this peer than before its restart.
func (n *Node) HasBeenCurrent() bool { return n.health.HasCaughtUp() && !n.health.IsRemoved() }

// IsSoleMember reports whether this node is the only member of its cluster. If so, local reads are linearizable. With a
// second member, they are not, even if it has no vote: a client could read a new entry there before this node has
// applied it.
func (n *Node) IsSoleMember() bool {
	return !n.health.IsRemoved() && n.IsLeader() && n.sole.holds()
}

// soleMember stores whether this node is the only member of its cluster. The only member is the leader, so no other
// node can add members. Therefore the stored value is correct, except while this node changes the Raft configuration.
type soleMember struct {
	is       atomic.Bool
	changing atomic.Int32 // counts the changes of the Raft configuration that have begun and are not known to have ended
}

func (s *soleMember) holds() bool { return s.changing.Load() == 0 && s.is.Load() }

// setMembers stores whether this node is the only member. It must be called when this node has become the leader, and
// when it has changed the Raft configuration.
func (s *soleMember) setMembers(all machine.Members, self string) {
	s.is.Store(len(all) == 1 && all.Has(self))
}
