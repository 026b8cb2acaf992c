package cluster

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/writes"
	"namesrv/cluster/machine"
	"namesrv/internal/membership"
	"namesrv/internal/wait"
)

// replicaLevel is the feature level from which a cluster can have replicas.
const replicaLevel = 3

// Promote gives a replica a vote. The given ID is its node ID or its member ID. Promote refuses a member that does not
// answer or has not caught up, because the majority may need it from then on. The result has a warning for each
// voter that cannot be reached.
func (n *Node) Promote(ctx context.Context, id string) (membership.Change, error) {
	return n.requestRole(ctx, changeRequest{Promote: id})
}

// Demote makes a member a replica. The given ID is its node ID or its member ID. Demote refuses if a majority of the
// remaining voters cannot be reached. If the leader itself is to become a replica, it first hands over its leadership.
func (n *Node) Demote(ctx context.Context, id string) (membership.Change, error) {
	return n.requestRole(ctx, changeRequest{Demote: id})
}

// IsReplica reports whether this peer is a replica, as far as it has applied the log.
func (n *Node) IsReplica() bool { return n.machine.Now().Replicas().Has(n.MemberID()) }

// ReplicaIDs returns the member IDs of the replicas, as far as this peer has applied the log.
func (n *Node) ReplicaIDs() []string { return n.machine.Now().Replicas().IDs() }

// requestRole sends a request that concerns a replica to the leader. This peer checks the feature level itself, because
// an older leader would ignore the role in a request to join, and make the peer a voter.
func (n *Node) requestRole(ctx context.Context, req changeRequest) (membership.Change, error) {
	for n.FeatureLevel() < replicaLevel {
		if _, err := n.ReadIndex(ctx); err != nil {
			return membership.Change{}, err
		}
		all := n.state.Members()
		n.statuses.OfAll(ctx, all) // connect to all members, because only a handshake says which level they know
		// If all members know the level, the leader is about to raise it.
		if n.levels.commonTo(all) < replicaLevel || !wait.Sleep(ctx, levelPause) {
			if err := n.levels.check(replicaLevel, all); err != nil {
				return membership.Change{}, err
			}
		}
	}
	return n.requestChange(ctx, req)
}

// promoteReplica runs at the leader, and gives a member its vote. The new Raft configuration also ends its role.
func (n *Node) promoteReplica(ctx context.Context, id string) (membership.Change, error) {
	conf := n.machine.Now().Conf
	target, err := findByID(conf.Members, id)
	if err != nil {
		return membership.Change{}, err
	}
	res := membership.Change{Member: string(target.ID), ID: nodeOf(target.ID), Outcome: membership.OutcomeVoterBefore}
	if target.Suffrage == raft.Voter {
		return res, nil
	}
	if _, err := n.statuses.Of(ctx, target, n.state.raft().CommitIndex()); err != nil {
		return res, errs.Peer{Node: res.ID, Address: string(target.Address)}.Refusal(StaysReplica, "%s gets no vote: %v", res.ID, errs.ErrNotCaughtUp)
	}
	voters := conf.Members.Voters()
	after := append(conf.Members.Voters(), target)
	res.Outcome, res.VotersBefore, res.VotersAfter, res.Reachable = membership.OutcomePromoted, len(voters), len(after), len(after)
	for i, st := range n.statuses.OfAll(ctx, voters) {
		if st == nil {
			res.Reachable--
			res.Warnings = append(res.Warnings, fmt.Sprintf("Voter %s cannot be reached, and misses this change. It still counts for the majority: start it, or remove it.", nodeOf(voters[i].ID)))
		}
	}
	if res.Reachable < after.Majority() {
		return res, errs.Peer{Node: res.ID, Address: string(target.Address)}.Refusal(KeepsRole, "with %s there are %d voters, of which %d must be reachable and only %d are",
			res.ID, len(after), after.Majority(), res.Reachable)
	}
	n.log.Info("making a member a voter", "member", res.Member, "voters", res.VotersAfter)
	return res, n.writes.ChangeMembers(ctx, conf.Index, writes.Change{Command: raft.AddVoter, ID: target.ID, Address: target.Address})
}

// demote runs at the leader, and makes a member a replica.
func (n *Node) demote(ctx context.Context, id string) (membership.Change, error) {
	state := n.machine.Now()
	target, err := findByID(state.Conf.Members, id)
	if err != nil {
		return membership.Change{}, err
	}
	res := membership.Change{Member: string(target.ID), ID: nodeOf(target.ID), Outcome: membership.OutcomeReplicaBefore}
	if state.IsReplica(target) {
		return res, nil
	}
	voters := state.Conf.Members.Voters()
	left := voters.Without(res.Member)
	if len(left) == 0 {
		return res, errs.Refusal("", "%s is the last voter", res.ID)
	}
	res.Outcome, res.VotersBefore, res.VotersAfter, res.Reachable = membership.OutcomeDemoted, len(voters), len(left), n.countReachable(ctx, left)
	if res.Reachable < left.Majority() {
		return res, errs.Peer{Node: res.ID, Address: string(target.Address)}.Refusal(KeepsRole, "without %s there are %d voters, of which %d must be reachable and only %d are",
			res.ID, len(left), left.Majority(), res.Reachable)
	}
	if res.Member == n.MemberID() {
		return res, n.stepDown(ctx)
	}
	n.log.Info("making a member a replica", "member", res.Member, "voters", res.VotersAfter)
	if err := n.logRole(ctx, res.Member, true); err != nil {
		return res, err
	}
	// A new member without a vote gets a new configuration, too, so that a promotion that has just begun fails.
	return res, n.writes.ChangeMembers(ctx, state.Conf.Index, writes.Change{Command: raft.DemoteVoter, ID: target.ID})
}

// logRole runs at the leader, and logs whether a peer is a replica as soon as it is a member without a vote. The caller
// must have read the Raft configuration before, and change it next: any other change would delete the role.
func (n *Node) logRole(ctx context.Context, member string, replica bool) error {
	if n.machine.Now().HasReplicaRole(member) == replica {
		return nil
	}
	if err := n.levels.check(replicaLevel, n.state.Members()); err != nil {
		return err
	}
	e, err := machine.NewEntryWith(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_ROLE}, &clusterpb.Role{Member: member, Replica: replica})
	if err == nil {
		_, _, err = n.writes.Commit(ctx, e)
	}
	return err
}
