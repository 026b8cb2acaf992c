package cluster

import (
	"context"

	"github.com/hashicorp/raft"

	"namesrv/cluster/transport"
)

// raftControl implements failover.Elections with the Raft instance and its transport.
type raftControl struct{ state *raftState }

func (c raftControl) Connect(ctx context.Context, to raft.Server) bool {
	return c.state.running.Load().transport.Connect(ctx, to)
}

func (c raftControl) TransferLeadership(ctx context.Context, to raft.Server) raft.Future {
	rt := c.state.running.Load()
	go rt.transport.SkipHolds(ctx)
	return failAtShutdown(rt.raft.LeadershipTransferToServer(to.ID, to.Address), rt.stopped)
}

func (c raftControl) RequestElection(at raft.Server) error {
	req := &raft.TimeoutNowRequest{ProtocolVersion: raft.ProtocolVersionMax}
	return c.state.running.Load().transport.TimeoutNow(at.ID, at.Address, req, new(raft.TimeoutNowResponse))
}

func (c raftControl) StartElection(ctx context.Context) {
	c.state.running.Load().transport.StartElection(ctx)
}

func (c raftControl) StartElectionAfter(ctx context.Context, term uint64) {
	c.state.running.Load().transport.StartElectionAfter(ctx, term)
}

// LastContact also counts log entries, which arrive on another connection than heartbeats.
func (c raftControl) LastContact() transport.LeaderContact {
	rt := c.state.running.Load()
	last := rt.transport.LastHeartbeat()
	if at := rt.raft.LastContact(); at.After(last.At) {
		last.At = at
	}
	return last
}

func (c raftControl) Timeouts() raft.ReloadableConfig { return c.state.raft().ReloadableConfig() }

func (c raftControl) SetTimeouts(rc raft.ReloadableConfig) error {
	return c.state.raft().ReloadConfig(rc)
}
