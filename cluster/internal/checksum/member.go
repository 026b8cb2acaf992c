package checksum

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/transport"
)

// ServeChecksum responds to the leader's request for a checksum.
func (v *Verifier) ServeChecksum(ctx context.Context, req transport.Request) transport.Response {
	in := new(clusterpb.ChecksumRequest)
	if err := proto.Unmarshal(req.Payload, in); err != nil {
		return rpc.Failure(err, transport.StatusError)
	}
	reply, err := v.compute(ctx, in)
	if err != nil {
		return rpc.Failure(err, transport.StatusError)
	}
	return rpc.Success(reply)
}

// compute returns this member's checksum at the point in the log that the leader has requested.
func (v *Verifier) compute(ctx context.Context, req *clusterpb.ChecksumRequest) (*clusterpb.ChecksumReply, error) {
	taken, takeNow, err := v.Applier.WantCheckpoint(time.UnixMilli(req.BeforeMillis))
	if err != nil {
		return nil, err
	}
	defer takeNow()
	var c applier.Checkpoint
	select {
	case c = <-taken:
	case <-time.After(time.Duration(req.WaitMillis) * time.Millisecond):
		// Either the cluster is idle, or this member is behind. In the second case, it catches up here.
		if _, err := v.ReadIndex(ctx); err != nil {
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
	reply.Last, _ = v.Last()
	return reply, nil
}

// ServeResult accepts the result of a verification from the leader.
func (v *Verifier) ServeResult(req transport.Request) transport.Response {
	c := new(clusterpb.Comparison)
	if err := proto.Unmarshal(req.Payload, c); err != nil {
		return rpc.Failure(err, transport.StatusError)
	}
	v.accept(c)
	return transport.Response{}
}

// accept stores and logs a result, and retires this member if it is outvoted.
func (v *Verifier) accept(c *clusterpb.Comparison) {
	before, isNew := v.swapIfNewer(c)
	if !isNew {
		return
	}
	tookPart := slices.Contains(c.Compared, v.Self)
	if tookPart {
		v.CountCompared()
	}
	switch {
	case slices.Equal(c.Outvoted, before.GetOutvoted()) && slices.Equal(c.Disputed, before.GetDisputed()):
	case len(c.Outvoted)+len(c.Disputed) > 0:
		v.Log.Error("members have different tables at the same log index: run namesrv doctor",
			"index", c.Index, "outvoted", c.Outvoted, "disputed", c.Disputed)
	default:
		v.Log.Info("the members' tables match again", "index", c.Index)
	}
	if c.Decided && tookPart && slices.Contains(c.Outvoted, v.Self) {
		_ = v.Retire(errs.Contradicted, "a majority of the voters has other tables at log entry %d", c.Index)
	}
}

func (v *Verifier) swapIfNewer(c *clusterpb.Comparison) (before *clusterpb.Comparison, isNew bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	before, isNew = v.last, isNewer(c, v.last)
	if isNew {
		v.last, v.received = c, time.Now()
	}
	return before, isNew
}
