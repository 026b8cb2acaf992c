package reads

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/internal/timing"
	"namesrv/cluster/lease"
	"namesrv/cluster/transport"
	"namesrv/internal/util/pauseclock"
)

// Raft is this member's Raft instance.
type Raft interface {
	CheckRunning() error
	Role() raft.RaftState
	Term() uint64
	ReadyTerm() uint64
	CommitIndex() uint64
	LastIndex() uint64
	Members() applier.Members
	MarkCommitted(ctx context.Context, index, term uint64)
	SnapshotFailure() *disk.WriteFailure
}

// Applied is the index of the newest entry that the state machine has applied.
type Applied interface {
	Get() uint64
	Wait(ctx context.Context, index uint64) error
}

// Peers sends requests to other members.
type Peers interface {
	CallLeader(ctx context.Context, kind transport.Kind, payload []byte) (transport.Response, error)
	TermOf(ctx context.Context, s raft.Server) uint64
}

// Metrics records how long reads take.
type Metrics interface {
	ObserveRound(asLeader bool, reads int, took time.Duration, err error)
	ObserveApplyWait(took time.Duration)
}

// Config holds the dependencies of a [Reader].
type Config struct {
	Self    string // member ID
	Limits  timing.Timeouts
	Clock   *pauseclock.Clock
	Raft    Raft
	Applied Applied
	Peers   Peers
	Health  *health.Monitor
	Leases  *lease.Grantor
	Metrics Metrics

	Renew  func(keys []string) (notRenewed []string)
	Retire func(reason errs.Reason, format string, args ...any) error
}

// Reader runs the read-index rounds of one peer.
type Reader struct {
	Config
	ctx    context.Context
	rounds rounds
	lease  lease.Holder
}

// New returns a Reader that works until ctx ends.
func New(ctx context.Context, cfg Config) *Reader {
	r := &Reader{Config: cfg, ctx: ctx}
	r.rounds.clock, r.rounds.run, r.lease.Renew = cfg.Clock, r.runRound, r.StartBackgroundRead
	return r
}

// ReadIndex implements cluster.Node.ReadIndex.
func (r *Reader) ReadIndex(ctx context.Context, renew ...string) (expiring bool, err error) {
	ended := make(chan error, 1)
	var refused []string
	r.rounds.add(renew, func(res *clusterpb.ReadIndexReply, err error) {
		refused = res.GetNotRenewed()
		ended <- err
	})
	select {
	case err := <-ended:
		return slices.ContainsFunc(renew, func(key string) bool { return slices.Contains(refused, key) }), err
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// AfterReadIndex returns immediately, and calls done when ReadIndex would return. done must not block.
func (r *Reader) AfterReadIndex(done func(error)) {
	r.rounds.add(nil, func(_ *clusterpb.ReadIndexReply, err error) { done(err) })
}

// StartBackgroundRead starts a read that nobody waits for. Without requests, a peer would never notice that it is isolated.
func (r *Reader) StartBackgroundRead() { r.AfterReadIndex(func(error) {}) }

// UseLease counts a query, and reports whether this peer has a lease.
func (r *Reader) UseLease() bool { return r.lease.Use() }

// StopLeases implements [lease.Holder.Stop].
func (r *Reader) StopLeases() time.Duration { return r.lease.Stop() }

// RevokeLease ends this peer's lease.
func (r *Reader) RevokeLease() { r.lease.Revoke() }

// CatchUp makes a single attempt to get a read index and to apply the log up to it, even while this peer is isolated.
func (r *Reader) CatchUp() error {
	attempt := &round{began: r.Clock.Now()}
	res, err := r.readIndexOnce(attempt)
	if err != nil {
		return err
	}
	return r.awaitApplied(res.Index, attempt)
}

// runRound returns when the read index is known. The next round can then begin while this peer still applies the log.
func (r *Reader) runRound(rd *round) {
	res, err := r.awaitReadIndex(rd)
	finish := func() {
		if err == nil {
			err = r.finishRound(res, rd)
		}
		for _, done := range rd.reads {
			done(res, err)
		}
	}
	if mustWait := min(r.Applied.Get(), r.Raft.CommitIndex()) < res.GetIndex(); mustWait {
		go finish()
		return
	}
	finish()
}

// awaitReadIndex retries until it has a read index or this peer is isolated.
func (r *Reader) awaitReadIndex(rd *round) (*clusterpb.ReadIndexReply, error) {
	for {
		if err := r.Health.Unavailable(); err != nil {
			return nil, err
		}
		res, err := r.readIndexOnce(rd)
		if err == nil {
			return res, nil
		}
		r.Health.Await(r.ctx, rd.began, err)
	}
}

// finishRound applies the log up to the read index, and reports the result to the health monitor.
func (r *Reader) finishRound(res *clusterpb.ReadIndexReply, rd *round) error {
	if r.isLoggedButNotCommitted(res.Index) {
		ctx, cancel := context.WithTimeout(r.ctx, r.timeLeft(rd))
		defer cancel()
		r.Raft.MarkCommitted(ctx, res.Index, res.Term)
	}
	if err := r.awaitApplied(res.Index, rd); err != nil {
		r.Health.Failed(rd.began, err)
		return cmp.Or(r.Health.Unavailable(), errs.ErrNoLeader)
	}
	if res.HasLease {
		r.lease.Granted(rd.lease)
	}
	r.Health.Succeeded()
	return nil
}

func (r *Reader) isLoggedButNotCommitted(index uint64) bool {
	return r.Raft.CommitIndex() < index && index <= r.Raft.LastIndex()
}

// awaitApplied waits until this peer has applied the log up to a read index, or the round has no time left.
func (r *Reader) awaitApplied(index uint64, rd *round) error {
	for r.Applied.Get() < index {
		left := r.timeLeft(rd)
		if left <= 0 || r.ctx.Err() != nil {
			if failure := r.Raft.SnapshotFailure(); failure != nil {
				return failure // the disk cannot store the leader's snapshot
			}
			return health.ErrBehind
		}
		ctx, cancel := context.WithTimeout(r.ctx, left)
		began := time.Now()
		_ = r.Applied.Wait(ctx, index) // the loop checks the result, because the process may have been paused
		cancel()
		r.Metrics.ObserveApplyWait(time.Since(began))
	}
	return nil
}

func (r *Reader) timeLeft(rd *round) time.Duration {
	return rd.began + r.Limits.Isolation - r.Clock.Now()
}

// readIndexOnce gets a read index from the voters if this peer is the leader, and otherwise from the leader.
func (r *Reader) readIndexOnce(rd *round) (res *clusterpb.ReadIndexReply, err error) {
	if err := r.Raft.CheckRunning(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.ctx, min(r.Limits.Request, r.timeLeft(rd)))
	defer cancel()
	began := time.Now()
	req := &clusterpb.ReadIndexRequest{Renew: rd.renew}
	rd.lease, req.WantsLease = r.lease.Request()
	req.Term = r.Raft.Term() // confirms the leadership, so it must not be older than the lease
	isLeader := r.Raft.Role() == raft.Leader
	if isLeader {
		res, err = r.confirm(ctx, r.Self, req)
	} else {
		res, err = r.queryLeader(ctx, req)
	}
	r.lease.Measured(time.Since(began))
	r.Metrics.ObserveRound(isLeader, len(rd.reads), time.Since(began), err)
	return res, err
}

// queryLeader retires this member if it has applied more than the leader has committed.
func (r *Reader) queryLeader(ctx context.Context, req *clusterpb.ReadIndexRequest) (*clusterpb.ReadIndexReply, error) {
	raw, err := proto.Marshal(req)
	if err != nil {
		return nil, err
	}
	applied := r.Applied.Get()
	response, err := r.Peers.CallLeader(ctx, transport.KindReadIndex, raw)
	reply := new(clusterpb.ReadIndexReply)
	if err := rpc.Decode(response, err, reply); err != nil {
		return nil, err
	}
	if reply.Index < applied {
		const format = "it has applied log entry %d, but the leader has committed only %d"
		return nil, r.Retire(errs.Contradicted, format, applied, reply.Index)
	}
	return reply, nil
}
