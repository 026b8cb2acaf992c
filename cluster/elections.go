package cluster

import (
	"context"

	"github.com/hashicorp/raft"
)

// elections implements failover.Elections with the Raft instance and its transport.
type elections struct{ state *raftState }

func (e elections) Connect(ctx context.Context, to raft.Server) bool {
	return e.state.running.Load().transport.Connect(ctx, to)
}

func (e elections) TransferLeadership(to raft.Server) raft.Future {
	return e.state.raft().LeadershipTransferToServer(to.ID, to.Address)
}

func (e elections) RequestElection(at raft.Server) error {
	req := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
	return e.state.running.Load().transport.TimeoutNow(at.ID, at.Address, req, new(raft.TimeoutNowResponse))
}

func (e elections) StartElection(ctx context.Context) {
	e.state.running.Load().transport.StartElection(ctx)
}

func (e elections) Timeouts() raft.ReloadableConfig { return e.state.raft().ReloadableConfig() }

func (e elections) SetTimeouts(rc raft.ReloadableConfig) error {
	return e.state.raft().ReloadConfig(rc)
}
