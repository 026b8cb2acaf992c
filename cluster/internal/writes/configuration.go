package writes

import (
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/rpc"
)

// Change is one change of the Raft configuration.
type Change struct {
	Command raft.ConfigurationChangeCommand // AddVoter, AddNonvoter, DemoteVoter or RemoveServer
	ID      raft.ServerID
	Address raft.ServerAddress // only for the first two commands
}

// ChangeMembers changes the Raft configuration, and waits until this node has applied the new one. prev is the log index
// of the configuration against which the caller has checked the change. If there is a newer one, the change is refused.
//
// Linearizable reads depend on the order of the steps: leases and IsSoleMember must stop before Raft gets the change,
// and may resume only after isSole is up to date.
func (w *Writer) ChangeMembers(ctx context.Context, prev uint64, change Change) error {
	if w.Disk.IsSuspended() {
		return fmt.Errorf("%w: %w", errs.ErrNoLeader, errs.ErrLeaderDisk)
	}
	resumeLeases := w.Leases.Suspend()
	if !w.Leases.Await() {
		resumeLeases()
		return errs.ErrNoLeader
	}
	w.changing.Add(1)
	start := func() raft.Future { return w.Raft.ChangeConfiguration(change, prev) }
	err := rpc.Await(ctx, w.Disk, start, func() {
		w.RefreshMembers()
		w.changing.Add(-1)
		resumeLeases()
	})
	switch {
	case err == nil:
		return w.awaitConfiguration(ctx, prev)
	case strings.HasPrefix(err.Error(), "configuration changed since"): // hashicorp/raft has no error value for this
		return errs.Refusal(errs.MembersChanged, "cluster membership changed during the operation")
	}
	return errs.FromRaft(err)
}

// awaitConfiguration waits until this node has applied a configuration that is newer than the given log index.
func (w *Writer) awaitConfiguration(ctx context.Context, index uint64) error {
	for {
		s, changed := w.Applier.CurrentState()
		if s.Conf.Index > index {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", errs.ErrUnknownOutcome, ctx.Err())
		}
	}
}

// RefreshMembers updates the result of IsSoleMember. It must be called when this node has become the leader.
func (w *Writer) RefreshMembers() {
	all := w.Raft.Members()
	w.isSole.Store(len(all) == 1 && all.Has(w.Self))
}

// IsSoleMember implements cluster.Node.IsSoleMember.
func (w *Writer) IsSoleMember() bool {
	return !w.Health.IsRemoved() && w.Raft.IsLeader() && w.changing.Load() == 0 && w.isSole.Load()
}
