package members

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"namesrv/admin/api"
	"namesrv/cluster/applier"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/writes"
)

const tooFewWithout = "the cluster would lose quorum without %s (voters: %d, quorum: %d, reachable: %d)"

func (m *Manager) remove(ctx context.Context, id string, force bool) (api.Change, error) {
	conf := m.State().Conf
	target, err := find(conf.Members, id)
	if err != nil {
		return api.Change{}, err
	}
	res, err := m.checkRemoval(ctx, conf.Members, target, force)
	if err != nil {
		return res, err
	}
	return res, m.commitRemoval(ctx, conf, target, force)
}

func (m *Manager) checkRemoval(ctx context.Context, all applier.Members, target raft.Server, force bool) (api.Change, error) {
	res := changeOf(target, api.OutcomeRemoved)
	voters := all.Voters()
	left := voters.Without(res.Member)
	if len(left) == 0 && len(all) > 1 {
		return api.Change{}, errs.Refusal("", "%s is the last voter", res.ID)
	}
	if len(left) == 0 {
		return api.Change{}, errs.Refusal("",
			"%s is the last peer and cannot be removed: stop it to shut down the cluster", res.ID)
	}
	res.VotersBefore, res.VotersAfter, res.Reachable = len(voters), len(left), len(left)-len(m.unreachable(ctx, left))
	if losesQuorum := target.Suffrage == raft.Voter && res.Reachable < left.Majority(); losesQuorum && !force {
		err := peerOf(target).Refusal(errs.NoMajority, tooFewWithout, res.ID, len(left), left.Majority(), res.Reachable)
		return api.Change{}, err
	}
	return res, nil
}

func (m *Manager) commitRemoval(ctx context.Context, conf applier.Configuration, target raft.Server, force bool) error {
	id := string(target.ID)
	if id == m.Self {
		return m.stepDown(ctx)
	}
	m.Log.Info("removing a member", "member", id, "voters", len(conf.Members.Voters().Without(id)), "force", force)
	return m.Writer.ChangeMembers(ctx, conf.Index, writes.Change{Command: raft.RemoveServer, ID: target.ID})
}

// stepDown transfers the leadership, so that the next leader can remove or demote this member. After a transfer, it
// returns [errs.ErrNoLeader], so that the caller sends its request to that leader.
func (m *Manager) stepDown(ctx context.Context) error {
	if err := m.Leadership.ToBest(ctx); err != nil {
		return errs.Refusal("", "failed to transfer leadership: %v", err)
	}
	return fmt.Errorf("%w: leadership was transferred; retry once the new leader is elected", errs.ErrNoLeader)
}
