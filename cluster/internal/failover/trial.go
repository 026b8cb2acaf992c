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
func (p *SlowLeaderDetector) commitTime(ctx context.Context, ownWrite time.Duration) time.Duration {
	voters := p.Raft.Members().Voters()
	times := fanout.Map(voters.Without(p.Self), func(s raft.Server) time.Duration { return p.echoTime(ctx, s) })
	times = append(times, 0)
	slices.Sort(times)
	return min(ownWrite+times[min(voters.Majority(), len(times))-1], never)
}

// echoTime prefers a dedicated connection, because a large request that is lost holds up all later ones.
func (p *SlowLeaderDetector) echoTime(ctx context.Context, s raft.Server) time.Duration {
	began := time.Now()
	call, hangUp, connectErr := p.Network.Connect(ctx, string(s.ID), string(s.Address))
	if connectErr == nil {
		defer hangUp()
	} else {
		// A TLS handshake is large, too. A timeout of the TCP connection proves nothing: the peer may just be returning.
		isHandshakeLost := p.UsesTLS && errors.Is(connectErr, transport.ErrNoPeer) && time.Since(began) >= p.Limits.Request
		p.setNarrow(s, isHandshakeLost && p.Network.HangsUpInTurn(ctx, string(s.Address)))
		call = func(ctx context.Context, kind transport.Kind, payload []byte) (transport.Response, error) {
			return p.Peers.Call(ctx, s, kind, payload)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, p.Limits.Request)
	defer cancel()
	began = time.Now()
	r, err := call(ctx, transport.KindEcho, make([]byte, trialBytes))
	if connectErr == nil {
		p.setNarrow(s, errors.Is(err, context.DeadlineExceeded) && p.acceptsConnections(s))
	}
	if err != nil || r.Status != transport.StatusOK || len(r.Payload) < 8 {
		return never
	}
	return time.Since(began) + time.Duration(binary.BigEndian.Uint64(r.Payload))
}

func (p *SlowLeaderDetector) acceptsConnections(s raft.Server) bool {
	_, hangUp, err := p.Network.Connect(p.ctx, string(s.ID), string(s.Address))
	if err == nil {
		hangUp()
	}
	return err == nil
}

// ServeEcho returns the time of the newest write, followed by the payload. The usual write time would not do: when all
// disks become slow at once, the leader's can rise first.
func (p *SlowLeaderDetector) ServeEcho(req transport.Request) transport.Response {
	if p.Disk.IsSuspended() {
		return rpc.Failure(errs.ErrSuspended, transport.StatusError)
	}
	newest := binary.BigEndian.AppendUint64(nil, uint64(p.Disk.WriteTimes().Newest))
	return transport.Response{Payload: append(newest, req.Payload...)}
}

// requestTrial asks a voter for its commit time. It returns nil if the voter does not tell it.
func (p *SlowLeaderDetector) requestTrial(s raft.Server) *clusterpb.StatusReply {
	ctx, cancel := context.WithTimeout(p.ctx, 5*p.Limits.Request)
	defer cancel()
	call, hangUp, err := p.Network.Connect(ctx, string(s.ID), string(s.Address))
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
func (p *SlowLeaderDetector) ServeTrial(ctx context.Context) transport.Response {
	took := p.commitTime(ctx, p.Disk.WriteTimes().Newest)
	reply, err := p.Statuses.Own()
	if err != nil {
		return rpc.Failure(err, transport.StatusError)
	}
	reply.CommitNanos, reply.Term = int64(took), p.Raft.Term()
	return rpc.Success(reply)
}

func (p *SlowLeaderDetector) setNarrow(s raft.Server, isNarrow bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.narrow == nil {
		p.narrow = make(map[string]time.Time)
	}
	if isNarrow {
		p.narrow[applier.NodeOf(s.ID)] = time.Now()
	} else {
		delete(p.narrow, applier.NodeOf(s.ID))
	}
}

// NarrowLinks implements cluster.Node.NarrowLinks.
func (p *SlowLeaderDetector) NarrowLinks() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.narrow, func(_ string, at time.Time) bool { return time.Since(at) > health.TroubleTime })
	return slices.Sorted(maps.Keys(p.narrow))
}
