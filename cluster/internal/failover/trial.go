package failover

import (
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/transport"
	"namesrv/internal/util/fanout"
)

// trialBytes is more than a jumbo frame, and no more than TCP sends at once.
const trialBytes = 12 << 10

// Call sends a request over a dedicated connection.
type Call = func(context.Context, transport.Kind, []byte) (transport.Response, error)

// Network is the part of [transport.Network] that trials use.
type Network interface {
	Connect(ctx context.Context, member, addr string) (call Call, hangUp func(), err error)
	HangsUpInTurn(ctx context.Context, addr string) bool
	CloseRaft()
}

// commitTime measures how long a majority of the voters needs to receive a large entry from this member, and to store it.
func (d *SlowLeaderDetector) commitTime(ctx context.Context, ownWrite time.Duration) time.Duration {
	voters := d.Raft.Members().Voters()
	times := fanout.Map(voters.Without(d.Self), func(s raft.Server) time.Duration { return d.echoTime(ctx, s) })
	times = append(times, 0)
	slices.Sort(times)
	return min(ownWrite+times[min(voters.Majority(), len(times))-1], never)
}

// echoTime prefers a dedicated connection, because a large request that is lost holds up all later ones.
func (d *SlowLeaderDetector) echoTime(ctx context.Context, s raft.Server) time.Duration {
	began := time.Now()
	call, hangUp, connectErr := d.Network.Connect(ctx, string(s.ID), string(s.Address))
	if connectErr == nil {
		defer hangUp()
	} else {
		// A TLS handshake is large, too. A timeout of the TCP connection proves nothing: the peer may just be returning.
		isHandshakeLost := d.UsesTLS && errors.Is(connectErr, transport.ErrNoPeer) && time.Since(began) >= d.Limits.Request
		d.setNarrow(s, isHandshakeLost && d.Network.HangsUpInTurn(ctx, string(s.Address)))
		call = func(ctx context.Context, kind transport.Kind, payload []byte) (transport.Response, error) {
			return d.Peers.Call(ctx, s, kind, payload)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, d.Limits.Request)
	defer cancel()
	began = time.Now()
	r, err := call(ctx, transport.KindEcho, make([]byte, trialBytes))
	if connectErr == nil {
		d.setNarrow(s, errors.Is(err, context.DeadlineExceeded) && d.acceptsConnections(s))
	}
	if err != nil || r.Status != transport.StatusOK || len(r.Payload) < 8 {
		return never
	}
	return time.Since(began) + time.Duration(binary.BigEndian.Uint64(r.Payload))
}

func (d *SlowLeaderDetector) acceptsConnections(s raft.Server) bool {
	_, hangUp, err := d.Network.Connect(d.ctx, string(s.ID), string(s.Address))
	if err == nil {
		hangUp()
	}
	return err == nil
}

// ServeEcho returns the time of the newest write, followed by the payload. The usual write time would not do: when all
// disks become slow at once, the leader's can rise first.
func (d *SlowLeaderDetector) ServeEcho(req transport.Request) transport.Response {
	if d.Disk.IsSuspended() {
		return rpc.Failure(errs.ErrSuspended, transport.StatusError)
	}
	newest := binary.BigEndian.AppendUint64(nil, uint64(d.Disk.WriteTimes().Newest))
	return transport.Response{Payload: append(newest, req.Payload...)}
}

// requestTrial asks a voter for its commit time. It returns nil if the voter does not tell it.
func (d *SlowLeaderDetector) requestTrial(s raft.Server) *clusterpb.StatusReply {
	ctx, cancel := context.WithTimeout(d.ctx, 5*d.Limits.Request)
	defer cancel()
	call, hangUp, err := d.Network.Connect(ctx, string(s.ID), string(s.Address))
	if err != nil {
		return nil
	}
	defer hangUp()
	r, err := call(ctx, transport.KindTrial, nil)
	if st := new(clusterpb.StatusReply); rpc.Decode(r, err, st) == nil {
		return st
	}
	return nil
}

// ServeTrial measures this member's commit time for the leader.
func (d *SlowLeaderDetector) ServeTrial(ctx context.Context) transport.Response {
	took := d.commitTime(ctx, d.Disk.WriteTimes().Newest)
	reply, err := d.Statuses.Own()
	if err != nil {
		return rpc.Failure(err, transport.StatusError)
	}
	reply.CommitNanos, reply.Term = int64(took), d.Raft.Term()
	return rpc.Success(reply)
}

func (d *SlowLeaderDetector) setNarrow(s raft.Server, isNarrow bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.narrow == nil {
		d.narrow = make(map[string]time.Time)
	}
	if isNarrow {
		d.narrow[applier.NodeOf(s.ID)] = time.Now()
	} else {
		delete(d.narrow, applier.NodeOf(s.ID))
	}
}

// NarrowLinks implements cluster.Node.NarrowLinks.
func (d *SlowLeaderDetector) NarrowLinks() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.narrow, func(_ string, at time.Time) bool { return time.Since(at) > health.TroubleTime })
	return slices.Sorted(maps.Keys(d.narrow))
}
