package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/internal/writes"
	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
	"namesrv/internal/hostport"
	"namesrv/internal/membership"
)

// admission is a request to make a peer a member, or to give a member a new address. The leader checks the request
// against the Raft configuration conf. If the members change after this check, the request fails.
type admission struct {
	node *Node
	req  membership.JoinRequest
	peer *clusterpb.Introduction
	conf machine.Configuration
}

// join runs at the leader. It makes a peer a member, or gives a member a new address. A new member gets its vote later,
// when it has caught up with the leader, unless it is a replica.
func (n *Node) join(ctx context.Context, req membership.JoinRequest) (membership.Change, error) {
	a := &admission{node: n, req: req, conf: n.machine.Now().Conf}
	if err := a.introduce(ctx); err != nil {
		return membership.Change{}, err
	}
	if s, isMember := a.conf.Members.Find(a.peer.Member); isMember {
		res := membership.Change{Member: a.peer.Member, ID: req.ID, Outcome: membership.OutcomeMember, Replica: n.machine.Now().IsReplica(s)}
		if req.Replica && !res.Replica {
			return res, errs.Refusal("", "%s is a member already, and no replica: demote it", req.ID)
		}
		if string(s.Address) == req.Address {
			return res, nil
		}
		res.Outcome = membership.OutcomeMoved
		return res, a.changeAddress(ctx, s)
	}
	return a.admit(ctx)
}

// introduce asks the peer that is to become a member for its node ID, its member ID and its cluster, and checks whether
// it can be a member.
func (a *admission) introduce(ctx context.Context) error {
	addr := a.req.Address
	if checkAddress(addr) != nil {
		return errs.Peer{Node: a.req.ID, Address: addr}.Refusal(BadAddress, "%q is no address of a peer", addr)
	}
	p, err := a.node.peers.Introduce(ctx, addr)
	if err != nil {
		reason := NotAPeer
		if problem := new(Error); errors.As(err, &problem) {
			reason = problem.Reason
		} else if untrusted := new(UntrustedError); errors.As(err, &untrusted) {
			reason = OtherSecret
		} else if peer.IsSilent(err) {
			reason = Unreachable
		}
		return errs.Peer{Node: a.req.ID, Address: addr}.Refusal(reason, "%v, asked by the leader, %s", err, nodeOf(a.node.MemberID()))
	}
	a.peer = p
	return a.check()
}

// check returns an error if the answer of the peer shows that it cannot be a member of this cluster.
func (a *admission) check() error {
	p, addr := a.peer, a.req.Address
	refuse := func(reason Reason, format string, args ...any) error {
		text := fmt.Sprintf(format, args...)
		return errs.Peer{Node: a.req.ID, Address: addr}.Refusal(reason, "the peer at %s %s", addr, text)
	}
	switch own := a.node.dir.Identity().UUID; {
	case p.Cluster != "" && p.Cluster != own:
		return refuse(OtherCluster, "belongs to another cluster, %s", p.Cluster)
	case p.Node != a.req.ID:
		return refuse(OtherNode, "is node %s, not %s", p.Node, a.req.ID)
	case p.Address != addr:
		return refuse(OtherAddress, "calls itself %s", p.Address)
	}
	if err := machine.CheckLevel(a.node.levels.clusterLevel(), p.KnownLevel); err != nil {
		return refuse("", "has %v", err)
	}
	switch {
	case a.conf.Members.Has(p.Member):
		return nil
	case p.MemberSince > 0:
		return refuse(WasRemoved, "was removed from this cluster")
	}
	return nil
}

// changeAddress gives a member a new address.
//
// Raft v1.8.0 has a data race here: it logs the address of a member without taking the lock that guards it. In rare
// cases, one log line can therefore show a mix of the old and the new address. The race has no other effect.
func (a *admission) changeAddress(ctx context.Context, s raft.Server) error {
	if err := a.checkFree(); err != nil {
		return err
	}
	change := writes.Change{Command: raft.AddNonvoter, ID: raft.ServerID(string(s.ID)), Address: raft.ServerAddress(a.req.Address)}
	if s.Suffrage == raft.Voter {
		change = writes.Change{Command: raft.AddVoter, ID: s.ID, Address: raft.ServerAddress(a.req.Address)}
	}
	return a.node.writes.ChangeMembers(ctx, a.conf.Index, change)
}

// admit adds the peer to the cluster as a member without a vote. If the peer replaces a member with the same node ID,
// the old member is removed first. Usually, the old member has lost its data and will never answer again. As a voter,
// it would still count for the majority.
func (a *admission) admit(ctx context.Context) (membership.Change, error) {
	res := membership.Change{Member: a.peer.Member, ID: a.req.ID, Outcome: membership.OutcomeAdded, Replica: a.req.Replica, VotersBefore: len(a.conf.Members.Voters())}
	old, exists := a.conf.Members.First(func(s raft.Server) bool { return nodeOf(s.ID) == a.req.ID })
	if exists && !a.req.Replace {
		return res, errs.Peer{Node: a.req.ID, Address: a.req.Address}.Refusal(NodeInUse, "node %s is a member with another data directory (%s)", a.req.ID, old.ID)
	}
	if err := a.checkFree(); err != nil {
		return res, err
	}
	if err := a.checkLoopback(); err != nil {
		return res, err
	}
	if exists && !a.req.Replica && a.node.machine.Now().IsReplica(old) {
		return res, errs.Refusal("", "%s is a replica: replace it with a replica, and promote that if it is to vote", a.req.ID)
	}
	if exists {
		if _, err := a.node.remove(ctx, string(old.ID), false); err != nil {
			return res, err
		}
		a.conf = a.node.machine.Now().Conf
	}
	if res.VotersAfter = len(a.conf.Members.Voters()); !res.Replica {
		res.VotersAfter++
	}
	if err := a.node.logRole(ctx, res.Member, res.Replica); err != nil {
		return res, err
	}
	if err := a.node.peers.Admit(ctx, a.req.Address, &clusterpb.Admit{Cluster: a.node.UUID(), Former: a.node.dir.Identity().Former}); err != nil {
		return res, err
	}
	a.node.log.Info("admitting", "member", res.Member, "peer", a.req.Address, "replaces", old.ID, "replica", res.Replica)
	return res, a.node.writes.ChangeMembers(ctx, a.conf.Index, writes.Change{Command: raft.AddNonvoter, ID: raft.ServerID(res.Member), Address: raft.ServerAddress(a.req.Address)})
}

// checkFree returns an error if the address that the peer is to get already belongs to a member with another node ID.
func (a *admission) checkFree() error {
	if s, taken := a.conf.Members.WithAddress(a.req.Address); taken && nodeOf(string(s.ID)) != a.req.ID {
		return errs.Peer{Node: nodeOf(string(s.ID)), Address: a.req.Address}.Refusal(AddressInUse, "%s is the address of member %s", a.req.Address, s.ID)
	}
	return nil
}

// checkLoopback refuses a peer on another machine if a member has a loopback address, because the new peer could not
// reach that member. The first member can have such an address if it was started without other peers.
func (a *admission) checkLoopback() error {
	if isLoopback(a.req.Address) {
		return nil
	}
	s, found := a.conf.Members.First(func(s raft.Server) bool { return isLoopback(string(s.Address)) })
	if !found {
		return nil
	}
	node := nodeOf(string(s.ID))
	if string(s.ID) == a.node.MemberID() && !isLoopback(a.node.cfg.Advertise) {
		// The leader has just restarted with a new address and is about to store it. requestChange tries again.
		return errs.Refusal(MembersChanged, "member %s has not yet stored its new address, %s", node, a.node.cfg.Advertise)
	}
	return errs.Peer{Node: node, Address: string(s.Address)}.Refusal(LoopbackAddress, "member %s is known as %s, where another machine cannot reach it", node, s.Address)
}

func isLoopback(address string) bool {
	a, err := hostport.Parse(address)
	return err == nil && a.Loopback()
}

// serveAdmit makes this peer a member of the cluster that the request names. It changes nothing if this
// peer is a member of that cluster already.
func (n *Node) serveAdmit(req peer.Request) peer.Response {
	var in clusterpb.Admit
	if err := proto.Unmarshal(req.Payload, &in); err != nil || in.Cluster == "" {
		return rpc.Failure(fmt.Errorf("no cluster was named (%v)", err), peer.StatusError)
	}
	if err := n.enterCluster(&in); err != nil {
		n.stopper.Fail(err)
		return rpc.Failure(err, peer.StatusError)
	}
	if own := n.dir.Identity().UUID; own != in.Cluster {
		return rpc.Failure(fmt.Errorf("this peer belongs to cluster %s", own), peer.StatusError)
	}
	n.log.Info("admitted", "cluster", in.Cluster)
	return peer.Response{}
}
