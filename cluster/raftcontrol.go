package cluster

import (
	"context"

	"github.com/hashicorp/raft"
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
	req := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
	return c.state.running.Load().transport.TimeoutNow(at.ID, at.Address, req, new(raft.TimeoutNowResponse))
}

func (c raftControl) StartElection(ctx context.Context) {
	c.state.running.Load().transport.StartElection(ctx)
}

func (c raftControl) Timeouts() raft.ReloadableConfig { return c.state.raft().ReloadableConfig() }

func (c raftControl) SetTimeouts(rc raft.ReloadableConfig) error {
	return c.state.raft().ReloadConfig(rc)
}
