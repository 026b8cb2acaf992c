package cluster

import (
	"context"
	"errors"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/internal/timing"
	"namesrv/cluster/peer"
	"namesrv/internal/fanout"
	"namesrv/internal/membership"
	"namesrv/internal/wait"
)

// Disconnected implements peer.Local. It is called when a Raft connection from another member has ended. If that member
// was the leader and its process has ended, Disconnected starts an election immediately.
//
// The process has ended if its port refuses connections from a majority of the voters. One voter is not enough, because
// a single broken link must not replace the leader. A leader that is only slow still accepts connections.
func (l local) Disconnected(member string) {
	n := l.node
	r := n.state.running.Load()
	if r == nil || n.ctx.Err() != nil {
		return
	}
	term := r.raft.CurrentTerm()
	if n.state.Leader() != member || n.replacing.Swap(term) == term {
		return
	}
	n.wg.Go(func() {
		if !n.majorityRefusedBy(member) {
			n.replacing.CompareAndSwap(term, 0)
			return
		}
		// The voters wait different times before they start an election. If all of them became candidates at the same
		// time, each would vote for itself, and nobody would win. With slow disks, a voter sees the term of a candidate only
		// after four writes. One more write lets a voter with a fast disk go before one with a slow disk.
		place := slices.IndexFunc(n.state.Members().Voters().Without(member), func(s raft.Server) bool { return string(s.ID) == n.MemberID() })
		write := n.WriteTime()
		delay := time.Duration(place) * (n.cfg.Profile.RoundTrip + 4*write)
		if write >= membership.SlowWrite {
			delay += write
		}
		if place < 0 || !wait.Sleep(n.ctx, delay) || r.raft.CurrentTerm() != term {
			return
		}
		n.log.Info("the process of the leader has ended: starting an election", "leader", member)
		r.transport.StartElection(n.ctx)
	})
}

// majorityRefusedBy reports whether a majority of the voters, including this node, finds that the port of a member
// refuses connections.
func (n *Node) majorityRefusedBy(member string) bool {
	ctx, cancel := context.WithTimeout(n.ctx, n.limits.Request)
	defer cancel()
	if !n.isRefusedBy(ctx, member) {
		return false
	}
	voters := n.state.Members().Voters()
	return fanout.Quorum(ctx, voters.Without(n.MemberID()).Without(member), voters.Majority()-1, func(ctx context.Context, s raft.Server) bool {
		r, err := n.peers.Call(ctx, s, peer.KindRefused, []byte(member))
		return err == nil && r.Status == peer.StatusOK
	})
}

// isRefusedBy reports whether the port of a member refuses connections, which means that its process has ended. If a
// connection fails for another reason, isRefusedBy tries again until ctx ends.
func (n *Node) isRefusedBy(ctx context.Context, member string) bool {
	s, ok := n.state.Members().Find(member)
	for ok {
		_, err := n.peers.Call(ctx, s, peer.KindTerm, nil)
		if err == nil || errors.Is(err, syscall.ECONNREFUSED) {
			return err != nil
		}
		ok = wait.Sleep(ctx, timing.CommitTimeout)
	}
	return false
}

// serveRefused answers a voter that cannot connect to the port of another member. The answer says whether that port
// also refuses connections from this node.
func (n *Node) serveRefused(ctx context.Context, req peer.Request) peer.Response {
	if !n.isRefusedBy(ctx, string(req.Payload)) {
		return rpc.Failure(errors.New("the port does not refuse connections"), peer.StatusError)
	}
	return peer.Response{}
}

// OthersAreDown reports whether all other members refuse connections, or have host names that do not exist. A member that is
// only silent may run behind a broken link.
func (n *Node) OthersAreDown(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, n.limits.Request)
	defer cancel()
	others := n.state.Members().Without(n.MemberID())
	for _, s := range others {
		_, err := n.peers.Call(ctx, s, peer.KindTerm, nil)
		if dns, ok := errors.AsType[*net.DNSError](err); !errors.Is(err, syscall.ECONNREFUSED) && !(ok && dns.IsNotFound) {
			return false
		}
	}
	return len(others) > 0
}
