package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
	"namesrv/internal/loglimit"
	"namesrv/internal/wait"
)

// findInterval is the time between two looks for peers that are missing.
const findInterval = 5 * time.Second

// peerFinder asks who answers at the addresses that this member was given: those in Config.Join and in the Raft configuration. It
// finds members at new addresses, and a cluster that has replaced this one by a recovery.
//
// The members of the old cluster ask, and nobody tells them. A copy that is recovered for a rehearsal therefore stops nobody,
// because it is at none of these addresses.
type peerFinder struct {
	node     *Node
	memberAt map[string]string // the member of this cluster that has last answered at each address
	runs     map[string]bool   // the members that have answered in the last round
	copies   []string          // clusters that were seen beside the original of their recovered member
	warnings loglimit.Limit
}

// findPeers starts the peerFinder. After a restart, it waits for the first round.
func (n *Node) findPeers() error {
	f := &peerFinder{node: n, memberAt: make(map[string]string)}
	if n.wasMember {
		if err := f.find(); err != nil {
			return err
		}
		n.writes.Enable()
	}
	n.wg.Go(func() {
		for wait.Sleep(n.ctx, findInterval) {
			if err := f.find(); err != nil {
				n.stopper.Fail(err)
			}
		}
	})
	return nil
}

// find returns an error if this member must stop.
func (f *peerFinder) find() error {
	n, addrs := f.node, f.doubtfulAddresses()
	checked := make(chan error, 1)
	go func() { checked <- f.callMembers() }()
	replies, _ := n.introduceAll(n.ctx, addrs)
	if err := <-checked; err != nil {
		return err
	}
	own := n.dir.Identity().UUID
	for i, p := range replies {
		if p.GetCluster() == own {
			f.memberAt[addrs[i]], f.runs[p.Member] = p.Member, true
			n.network.LearnAddress(p.Member, p.Address)
		}
	}
	for i, p := range replies {
		if p.GetCluster() != own && p.GetCluster() != "" {
			if err := f.judgeOther(addrs[i], p); err != nil {
				return err
			}
		}
	}
	return nil
}

// doubtfulAddresses returns the given addresses, except those of the members that answer.
func (f *peerFinder) doubtfulAddresses() []string {
	addrs := slices.Clone(f.node.cfg.Join)
	for _, s := range f.node.state.Members() {
		if string(s.ID) != f.node.MemberID() {
			addrs = append(addrs, string(s.Address))
		}
		if f.runs[string(s.ID)] {
			f.memberAt[string(s.Address)] = string(s.ID)
		}
	}
	slices.Sort(addrs)
	return slices.DeleteFunc(slices.Compact(addrs), func(addr string) bool { return f.runs[f.memberAt[addr]] })
}

// callMembers notes which members answer, and retires this one if a majority of the voters has another history.
func (f *peerFinder) callMembers() error {
	n := f.node
	ctx, cancel := context.WithTimeout(n.ctx, n.limits.Request)
	defer cancel()
	others := n.state.Members().Without(n.MemberID())
	failures := make([]error, len(others))
	var calls sync.WaitGroup
	for i, s := range others {
		calls.Go(func() { failures[i] = f.call(ctx, s) })
	}
	calls.Wait()
	f.runs = map[string]bool{n.MemberID(): true}
	var contradicting machine.Members
	for i, s := range others {
		if f.runs[string(s.ID)] = failures[i] == nil || errors.Is(failures[i], errs.ErrSuspended); errors.Is(failures[i], peer.ErrOtherHistory) {
			contradicting = append(contradicting, s)
		}
	}
	if len(contradicting.Voters()) >= n.state.Members().Voters().Majority() {
		return n.stopper.Retire(Contradicted, "a majority of the voters has committed other log entries, as after a restore of volumes")
	}
	return nil
}

// call returns nil if a member answers. A peer that is alone also repeats the handshake, because the logs may have parted
// since the connection was opened.
func (f *peerFinder) call(ctx context.Context, s raft.Server) error {
	_, err := f.node.statuses.Of(ctx, s, 0)
	if err == nil && f.node.IsAlone() {
		if _, hangUp, err := f.node.network.Connect(ctx, string(s.ID), string(s.Address)); err == nil {
			hangUp()
		} else if errors.Is(err, peer.ErrOtherHistory) {
			return err
		}
	}
	return err
}

// judgeOther decides about a peer of another cluster at one of the given addresses.
func (f *peerFinder) judgeOther(addr string, p *clusterpb.Introduction) error {
	n := f.node
	id := n.dir.Identity()
	if f.runs[p.Member] && !slices.Contains(f.copies, p.Cluster) {
		f.copies = append(f.copies, p.Cluster)
	}
	if slices.Contains(p.Former, id.UUID) && !slices.Contains(f.copies, p.Cluster) {
		return n.stopper.Retire(Replaced, "it belongs to cluster %s, which namesrv recover has replaced by cluster %s at %s", id.UUID, p.Cluster, addr)
	}
	err := &Error{Kind: ErrOtherCluster, Reason: OtherCluster, Address: addr,
		Text: fmt.Sprintf("%s belongs to cluster %s, but peer %s to cluster %s", n.cfg.DataDir, id.UUID, addr, p.Cluster)}
	knowsOwn := slices.ContainsFunc(n.cfg.Join, func(at string) bool { return f.memberAt[at] != "" && f.memberAt[at] != id.MemberID })
	isSettled := knowsOwn || n.HasBeenCurrent() && len(n.state.Members().Voters()) > 1
	switch {
	case slices.Contains(id.Former, p.Cluster):
		f.warnings.For(n.log, addr).Warn("a peer runs in the cluster from which this one was recovered, which is right only in a rehearsal", "peer", addr, "cluster", p.Cluster)
	case isSettled || !slices.Contains(n.cfg.Join, addr):
		f.warnings.For(n.log, addr).Warn("a peer belongs to another cluster", "error", err)
	default:
		return err // the operator has given this peer the wrong directory
	}
	return nil
}
