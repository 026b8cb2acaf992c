package members

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"namesrv/admin/api"
	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/writes"
)

// promote gives a member its vote. The new Raft configuration also ends its role as a replica.
func (m *Manager) promote(ctx context.Context, id string) (api.Change, error) {
	conf := m.State().Conf
	target, err := find(conf.Members, id)
	if err != nil {
		return api.Change{}, err
	}
	res := changeOf(target, api.OutcomeVoterBefore)
	if target.Suffrage == raft.Voter {
		return res, nil
	}
	if err := m.checkLinks(ctx, target, conf.Members.Voters()); err != nil {
		return res, peerOf(target).Refusal(errs.StaysReplica, "cannot promote %s: %v", res.ID, err)
	}
	voters, after := conf.Members.Voters(), append(conf.Members.Voters(), target)
	down := m.unreachable(ctx, voters)
	res.Outcome = api.OutcomePromoted
	res.VotersBefore, res.VotersAfter, res.Reachable = len(voters), len(after), len(after)-len(down)
	for _, s := range down {
		res.Warnings = append(res.Warnings, fmt.Sprintf("Voter %s cannot be reached and has not received this change. "+
			"It still counts toward the quorum: start it or remove it.", applier.NodeOf(s.ID)))
	}
	if res.Reachable < after.Majority() {
		const tooFewWith = "the cluster would lose quorum if %s were promoted (voters: %d, quorum: %d, reachable: %d)"
		return res, peerOf(target).Refusal(errs.KeepsRole, tooFewWith, res.ID, len(after), after.Majority(), res.Reachable)
	}
	m.Log.Info("making a member a voter", "member", res.Member, "voters", res.VotersAfter)
	return res, m.Writer.ChangeMembers(ctx, conf.Index, addVoter(target))
}

func addVoter(s raft.Server) writes.Change {
	return writes.Change{Command: raft.AddVoter, ID: s.ID, Address: s.Address}
}

// demote makes a member a replica.
func (m *Manager) demote(ctx context.Context, id string) (api.Change, error) {
	state := m.State()
	target, err := find(state.Conf.Members, id)
	if err != nil {
		return api.Change{}, err
	}
	res := changeOf(target, api.OutcomeReplicaBefore)
	if state.IsReplica(target) {
		return res, nil
	}
	voters := state.Conf.Members.Voters()
	left := voters.Without(res.Member)
	if len(left) == 0 {
		return res, errs.Refusal("", "%s is the last voter", res.ID)
	}
	res.Outcome = api.OutcomeDemoted
	res.VotersBefore, res.VotersAfter, res.Reachable = len(voters), len(left), len(left)-len(m.unreachable(ctx, left))
	if res.Reachable < left.Majority() {
		return res, peerOf(target).Refusal(errs.KeepsRole, tooFewWithout, res.ID, len(left), left.Majority(), res.Reachable)
	}
	if res.Member == m.Self {
		return res, m.stepDown(ctx)
	}
	m.Log.Info("making a member a replica", "member", res.Member, "voters", res.VotersAfter)
	if err := m.logRole(ctx, res.Member, true); err != nil {
		return res, err
	}
	// A newcomer without a vote gets a new configuration too, so that a promotion that has just begun fails.
	return res, m.Writer.ChangeMembers(ctx, state.Conf.Index, writes.Change{Command: raft.DemoteVoter, ID: target.ID})
}

// logRole commits whether a peer is to be a replica. The role takes effect once the peer is a non-voter. The caller must
// have read the Raft configuration before, and change it next: any other configuration change would delete the role.
func (m *Manager) logRole(ctx context.Context, member string, isReplica bool) error {
	if m.State().HasReplicaRole(member) == isReplica {
		return nil
	}
	role := &clusterpb.Role{Member: member, Replica: isReplica}
	e, err := applier.NewEntryWith(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_ROLE}, role)
	if err == nil {
		_, _, err = m.Writer.Commit(ctx, e)
	}
	return err
}
