package cluster

import (
	"context"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/transport"
	"namesrv/internal/util/fanout"
)

// statusExchange asks other members for their status, and responds to their requests.
type statusExchange struct {
	version string
	state   *raftState
	applier *applier.Applier
	health  *health.Monitor
	disk    *health.Disk
	peers   *rpc.Client
	gaps    *gapWatch
}

// Own returns the status of this member. It fails while the member is suspended, so that no membership change or
// leadership transfer relies on it.
func (x *statusExchange) Own() (*clusterpb.StatusReply, error) {
	if x.disk.IsSuspended() {
		return nil, errs.ErrSuspended
	}
	conf, writes := x.applier.Now().Conf, x.disk.WriteTimes()
	return &clusterpb.StatusReply{
		Member: x.state.self, Version: x.version,
		Applied: x.applier.Applied.Get(), LastIndex: x.state.LastIndex(),
		ConfigurationIndex: conf.Index, Members: conf.Members.IDs(),
		UsualWriteNanos: int64(writes.Usual),
		Troubled:        x.health.IsTroubled(), Isolated: x.health.IsIsolated(), WasIsolated: x.health.WasIsolated(),
		Gap: x.gaps.report(),
	}, nil
}

// Of asks a member for its status. The member responds only when it has applied the log up to the given index.
func (x *statusExchange) Of(ctx context.Context, s raft.Server, atLeast uint64) (*clusterpb.StatusReply, error) {
	if string(s.ID) == x.state.self {
		return x.Own()
	}
	ctx, cancel := context.WithTimeout(ctx, x.peers.Limits.Request)
	defer cancel()
	raw, err := proto.Marshal(&clusterpb.StatusRequest{AtLeast: atLeast})
	if err != nil {
		return nil, err
	}
	r, err := x.peers.Call(ctx, s, transport.KindStatus, raw)
	status := new(clusterpb.StatusReply)
	if err := rpc.Decode(r, err, status); err != nil {
		return nil, err
	}
	return status, nil
}

// OfAll asks several members concurrently. The result is nil for those that do not respond or are suspended.
func (x *statusExchange) OfAll(ctx context.Context, all applier.Members) []*clusterpb.StatusReply {
	statuses, _ := x.collect(ctx, all)
	return statuses
}

func (x *statusExchange) collect(ctx context.Context, all applier.Members) ([]*clusterpb.StatusReply, []error) {
	return fanout.MapErr(all, func(s raft.Server) (*clusterpb.StatusReply, error) { return x.Of(ctx, s, 0) })
}

func (x *statusExchange) serve(ctx context.Context, req transport.Request) transport.Response {
	var in clusterpb.StatusRequest
	err := proto.Unmarshal(req.Payload, &in)
	if err == nil {
		err = x.applier.Applied.Wait(ctx, in.AtLeast)
	}
	if err != nil {
		return rpc.Failure(err, transport.StatusError)
	}
	reply, err := x.Own()
	if err != nil {
		return rpc.Failure(err, transport.StatusError)
	}
	return rpc.Success(reply)
}
