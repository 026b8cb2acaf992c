package cluster

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
)

// ownChecksum returns the checksum of this member that the leader has requested.
func (n *Node) ownChecksum(ctx context.Context, req *clusterpb.ChecksumRequest) (*clusterpb.ChecksumReply, error) {
	taken, takeNow, err := n.machine.WantCheckpoint(time.UnixMilli(req.BeforeMillis))
	if err != nil {
		return nil, err
	}
	defer takeNow()
	var c machine.Checkpoint
	select {
	case c = <-taken:
	case <-time.After(time.Duration(req.WaitMillis) * time.Millisecond):
		// Either the cluster is idle, or this member is behind. In the second case, it catches up here.
		if _, err := n.ReadIndex(ctx); err != nil {
			return nil, err
		}
		takeNow()
		c = <-taken
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	reply, err := c.Checksum()
	if err != nil {
		return nil, err
	}
	reply.Last, _ = n.comparison.get()
	return reply, nil
}

// serveChecksum answers the leader's request for a checksum.
func (n *Node) serveChecksum(ctx context.Context, req peer.Request) peer.Response {
	in := new(clusterpb.ChecksumRequest)
	if err := proto.Unmarshal(req.Payload, in); err != nil {
		return errorResponse(err, peer.StatusError)
	}
	reply, err := n.ownChecksum(ctx, in)
	if err != nil {
		return errorResponse(err, peer.StatusError)
	}
	return responseOf(reply)
}
