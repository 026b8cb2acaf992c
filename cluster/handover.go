package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/internal/timing"
	"namesrv/cluster/peer"
	"namesrv/internal/fanout"
	"namesrv/internal/membership"
	"namesrv/internal/wait"

	"github.com/hashicorp/raft"
)

// HandOver hands over the leadership to another voter. It does nothing if this node is not the leader or if there is no
// other voter.
func (n *Node) HandOver(ctx context.Context) error {
	if !n.state.IsRaftLeader() || len(n.state.Members().Voters().Without(n.MemberID())) == 0 {
		return nil
	}
	var err error
	for range 2 { // on a busy machine, the next leader can be too slow for the first attempt
		next, noSuccessor := n.chooseSuccessor(ctx)
		if noSuccessor != nil {
			return noSuccessor
		}
		if err = n.transferLeadership(ctx, next); err == nil || errors.Is(err, raft.ErrNotLeader) {
			return nil
		}
	}
	return err
}

// transferLeadership hands over the leadership to a voter.
//
// It refuses a voter that does not have all committed entries. Raft v1.8.0 waits without a limit for the goroutine
// that sends entries to the voter, and logs nothing meanwhile (hashicorp/raft#696). That goroutine hangs if the voter is
// down, and is busy for long if the voter gets a snapshot.
func (n *Node) transferLeadership(ctx context.Context, to raft.Server) error {
	r := n.state.raft()
	if !n.hasLogged(ctx, to, r.CommitIndex()) {
		return errNotCaughtUp
	}
	n.connectForTransfer(ctx, to)
	err := rpc.Await(ctx, n.ctx.Done(), r.LeadershipTransferToServer(to.ID, to.Address), nil)
	if errors.Is(err, raft.ErrNotLeader) {
		return err
	}
	if pollUntil(ctx, n.RoundTrip(), func() bool { return r.State() != raft.Leader }) {
		return nil // the other voter can win its election after Raft has stopped waiting; this is a success, too
	}
	if n.ctx.Err() == nil {
		n.wg.Go(func() { _, _ = n.applyNoop(n.ctx) }) // the voter may have failed just after its answer, so make sure that Raft logs entries again
	}
	return err
}

// connectForTransfer opens the Raft connections that the transfer and the election will use. The transfer goes ahead
// whatever the result: releases before 1.2.0 do not know the request, and on a fast network nothing depends on it.
func (n *Node) connectForTransfer(ctx context.Context, to raft.Server) {
	ctx, cancel := context.WithTimeout(ctx, n.limits.Connect)
	defer cancel()
	var connecting sync.WaitGroup
	connecting.Go(func() { n.state.running.Load().transport.Connect(ctx, to) })
	_, _ = n.peers.Call(ctx, to, peer.KindConnect, nil)
	connecting.Wait()
}

// serveConnect responds when this member has Raft connections to enough voters to win an election.
func (n *Node) serveConnect(ctx context.Context) peer.Response {
	voters, transport := n.state.Members().Voters(), n.state.running.Load().transport
	fanout.Quorum(ctx, voters.Without(n.MemberID()), voters.Majority()-1, transport.Connect)
	return peer.Response{}
}

// pollUntil reports whether a condition comes true within the timeout.
func pollUntil(ctx context.Context, timeout time.Duration, holds func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for !holds() {
		if !wait.Sleep(ctx, timing.CommitTimeout) {
			return false
		}
	}
	return true
}

var errNotCaughtUp = errors.New("it does not answer, or has not caught up with the log")

// hasLogged reports whether a member answers, and its log soon reaches the given index.
func (n *Node) hasLogged(ctx context.Context, member raft.Server, index uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, n.limits.Request)
	defer cancel()
	for {
		st, err := n.statuses.Of(ctx, member, 0)
		if err == nil && st.LastIndex >= index {
			return true
		}
		if !wait.Sleep(ctx, 2*timing.CommitTimeout) {
			return false
		}
	}
}

// giveUpLeadership ends the term of a leader whose Raft logs no entries. Raft has no call to step down, and refuses
// another transfer in this state. Therefore this node asks a voter directly to start an election.
func (n *Node) giveUpLeadership(ctx context.Context) error {
	n.state.ResetReadyTerm() // from now on, this node confirms no reads and is not ready
	next, err := n.chooseSuccessor(ctx)
	if err != nil {
		return err
	}
	return n.askToTakeOver(next)
}

// askToTakeOver makes another voter start an election, without the help of this member's Raft.
func (n *Node) askToTakeOver(next raft.Server) error {
	req := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
	return n.state.running.Load().transport.TimeoutNow(next.ID, next.Address, req, new(raft.TimeoutNowResponse))
}

// chooseSuccessor returns the other voter with the longest log among those that answer. It prefers voters whose disk is not slow.
// Raft itself could choose a member that hangs.
func (n *Node) chooseSuccessor(ctx context.Context) (next raft.Server, err error) {
	voters := n.state.Members().Voters().Without(n.MemberID())
	ctx, cancel := context.WithTimeout(ctx, 2*n.RoundTrip())
	defer cancel()
	var best *clusterpb.StatusReply
	for i, st := range n.statuses.OfAll(ctx, voters) {
		if st.GetLastIndex() > 0 && (best == nil || leadsBetter(st, best)) {
			next, best = voters[i], st
		}
	}
	if best == nil {
		return next, errs.Refusal("", "no other voter answers")
	}
	return next, nil
}

func leadsBetter(a, b *clusterpb.StatusReply) bool {
	const slow = int64(membership.SlowWrite)
	if aIsSlow, bIsSlow := a.UsualWriteNanos >= slow, b.UsualWriteNanos >= slow; aIsSlow != bIsSlow {
		return bIsSlow
	}
	return a.LastIndex > b.LastIndex
}

// transferTo runs at the leader, and hands over the leadership to a voter. The given ID is the node ID or the member ID
// of the voter. If it is empty, transferTo chooses one.
func (n *Node) transferTo(ctx context.Context, id string) (membership.Change, error) {
	var target raft.Server
	var err error
	if id == "" {
		target, err = n.chooseSuccessor(ctx)
	} else {
		target, err = findByID(n.machine.Now().Conf.Members, id)
	}
	if err != nil {
		return membership.Change{}, err
	}
	res := membership.Change{Member: string(target.ID), ID: nodeOf(string(target.ID)), Outcome: membership.OutcomeLeads}
	switch {
	case res.Member == n.MemberID():
		res.Outcome = membership.OutcomeLedBefore
		return res, nil
	case n.machine.Now().IsReplica(target):
		return res, errs.Peer{Node: res.ID, Address: string(target.Address)}.Refusal(IsReplica, "%s is a replica", res.ID)
	case target.Suffrage != raft.Voter:
		return res, errs.Peer{Node: res.ID, Address: string(target.Address)}.Refusal(NotVoter, "%s has no vote yet", res.ID)
	}
	if err := n.transferLeadership(ctx, target); err != nil {
		return res, transferError(res.ID, err)
	}
	return res, n.confirmLeader(ctx, target)
}

// confirmLeader waits for the election that follows a transfer, and returns an error unless the target has won it.
func (n *Node) confirmLeader(ctx context.Context, target raft.Server) error {
	var leader raft.ServerID
	timeout := n.limits.Alone + 2*n.state.raft().ReloadableConfig().ElectionTimeout
	if !pollUntil(ctx, timeout, func() bool { leader = raft.ServerID(n.state.Leader()); return leader != "" }) {
		return fmt.Errorf("%w: this peer has stepped down, but knows no new leader yet", ErrUnknownOutcome)
	}
	if leader != target.ID {
		return errs.Refusal("", "%s did not take over the leadership: %s has won the election", nodeOf(target.ID), nodeOf(leader))
	}
	return nil
}

func transferError(node string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled), errors.Is(err, ErrStopped):
		return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	case errors.Is(err, raft.ErrNotLeader):
		return fmt.Errorf("%w: %w", ErrNoLeader, err)
	case errors.Is(err, errNotCaughtUp):
		return errs.Refusal(NotCaughtUp, "%s did not take over the leadership: %v", node, err)
	}
	return errs.Refusal("", "%s did not take over the leadership: %v", node, err)
}
