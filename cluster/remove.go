package cluster

import (
	"context"
	"fmt"

	"namesrv/internal/membership"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/writes"
	"namesrv/cluster/machine"
)

// remove runs at the leader and removes a member.
func (n *Node) remove(ctx context.Context, id string, force bool) (membership.Change, error) {
	conf := n.machine.Now().Conf
	target, err := findByID(conf.Members, id)
	if err != nil {
		return membership.Change{}, err
	}
	member, node := string(target.ID), nodeOf(string(target.ID))
	voters := conf.Members.Voters()
	left := voters.Without(member)
	if len(left) == 0 && len(conf.Members) > 1 {
		return membership.Change{}, errs.Refusal("", "%s is the last voter", node)
	}
	if len(left) == 0 {
		return membership.Change{}, errs.Refusal("", "%s is the last peer: to end the cluster, stop it", node)
	}
	reachable := n.countReachable(ctx, left)
	if target.Suffrage == raft.Voter && reachable < left.Majority() && !force {
		return membership.Change{}, errs.Peer{Node: node, Address: string(target.Address)}.Refusal(NoMajority, "without %s there are %d voters, of which %d must be reachable and only %d are",
			node, len(left), left.Majority(), reachable)
	}
	if member == n.MemberID() {
		return membership.Change{}, n.stepDown(ctx)
	}
	n.log.Info("removing a member", "member", member, "voters", len(left), "force", force)
	return membership.Change{Member: member, ID: node, Outcome: membership.OutcomeRemoved, VotersBefore: len(voters), VotersAfter: len(left),
		Reachable: reachable}, n.writes.ChangeMembers(ctx, conf.Index, writes.Change{Command: raft.RemoveServer, ID: target.ID})
}

// stepDown hands over the leadership, so that the next leader can remove or demote this node. If the handover succeeds,
// stepDown returns [ErrNoLeader], so that the caller sends its request to the next leader.
func (n *Node) stepDown(ctx context.Context) error {
	if err := n.HandOver(ctx); err != nil {
		return errs.Refusal("", "the leader could not hand over: %v", err)
	}
	return fmt.Errorf("%w: the leader has handed over, and the next one can make the change", ErrNoLeader)
}

// countReachable returns how many of the given members answer now.
func (n *Node) countReachable(ctx context.Context, all machine.Members) (count int) {
	for _, st := range n.statuses.OfAll(ctx, all) {
		if st != nil {
			count++
		}
	}
	return count
}
