package cluster

import (
	"context"
	"time"

	"namesrv/internal/membership"
	"namesrv/internal/wait"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/writes"
	"namesrv/cluster/machine"
)

const (
	promotionPause = 250 * time.Millisecond
	promotionRuns  = 8 // a new member gets its vote once it has caught up in this many consecutive checks, which take two seconds

	// changeLimit is how long the leader waits for a change of the members that it makes by itself, without an admin.
	changeLimit = 10 * time.Second
)

// promoteNewMembers runs at the leader. It gives a vote to each new member that has kept up with the log for two
// seconds, but never to a replica. It also stores new addresses of members in the Raft configuration.
func (n *Node) promoteNewMembers(ctx context.Context) {
	caughtUp := make(map[raft.ServerID]int) // number of consecutive checks in which a member had caught up
	for wait.Sleep(ctx, promotionPause) {
		state := n.machine.Now()
		conf := state.Conf
		n.storeNewAddresses(ctx, conf)
		for _, s := range conf.Members {
			if s.Suffrage == raft.Voter || state.IsReplica(s) || !n.hasCaughtUp(ctx, s) {
				delete(caughtUp, s.ID)
				continue
			}
			if caughtUp[s.ID]++; caughtUp[s.ID] >= promotionRuns {
				n.promote(ctx, conf, s)
			}
		}
	}
}

// hasCaughtUp reports whether a member applies the newest committed log entry within the time limit limits.catchUp.
func (n *Node) hasCaughtUp(ctx context.Context, s raft.Server) bool {
	index := n.state.raft().CommitIndex()
	ctx, cancel := context.WithTimeout(ctx, n.limits.CatchUp)
	defer cancel()
	st, err := n.statuses.Of(ctx, s, index)
	return err == nil && st.Applied >= index
}

// promote gives a member its vote.
func (n *Node) promote(ctx context.Context, conf machine.Configuration, s raft.Server) {
	ctx, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	if err := n.writes.ChangeMembers(ctx, conf.Index, writes.Change{Command: raft.AddVoter, ID: s.ID, Address: s.Address}); err != nil {
		n.log.Warn("give a newcomer its vote", "member", s.ID, "error", err)
		return
	}
	n.log.Info("give a newcomer its vote", "member", s.ID, "peer", s.Address)
}

// storeNewAddresses updates the Raft configuration after a member has moved to a new address.
func (n *Node) storeNewAddresses(ctx context.Context, conf machine.Configuration) {
	ctx, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	for _, s := range conf.Members {
		addr, hasMoved := n.network.NewAddress(string(s.ID), string(s.Address))
		if _, taken := conf.Members.WithAddress(addr); !hasMoved || taken {
			continue // if the Raft configuration still gives this address to another member, first wait until that member's new address is stored
		}
		if _, err := n.join(ctx, membership.JoinRequest{ID: nodeOf(string(s.ID)), Address: addr}); err != nil {
			n.log.Warn("the configuration keeps the old address of a member", "member", s.ID, "peer", addr, "configured", s.Address, "error", err)
			continue
		}
		n.log.Info("the configuration has the new address of a member", "member", s.ID, "peer", addr, "before", s.Address)
		return // the Raft configuration has changed, so conf is outdated
	}
}
