package store

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/util/clientwait"
	"namesrv/remoting/protocol"
)

// RaftCluster contains the methods of the Raft cluster that the handlers need. cluster.Node implements it.
type RaftCluster interface {
	peerrpc.Members
	// Propose replicates a command and returns its result when this peer has applied it.
	Propose(ctx context.Context, command []byte) ([]byte, error)
	// ReadIndex returns when this peer has applied everything that was committed before the call. The caller passes the
	// keys of brokers that have just sent a request, and ReadIndex tells the leader that they are alive. If the leader
	// does not know one of them, or is about to remove it, ReadIndex returns true. The broker's registration must then
	// be written to the Raft log again.
	ReadIndex(ctx context.Context, alive ...string) (expiring bool, err error)
	// AfterReadIndex is like ReadIndex, but does not wait. Instead, it calls the given function when the read index has
	// succeeded or failed. This function must not block.
	AfterReadIndex(done func(error))
	// UseLease counts a query, and reports whether the tables are up to date unless a clock fails.
	UseLease() bool
	// IsSoleMember reports whether this peer is the only member of the cluster. Its tables are then always up to date.
	IsSoleMember() bool
	// HasBeenUpToDate reports whether a ReadIndex has succeeded since the start.
	HasBeenUpToDate() bool
	// HasLastKnownState reports whether the tables have been current since the start, or were restored from the disk.
	HasLastKnownState() bool
	// FeatureLevel returns the feature level of the cluster, which may be stale.
	FeatureLevel() uint32
	// Applied returns the index of the last applied log entry.
	Applied() uint64
	// KnownMembers returns the members of the cluster from the memory of this peer, which may be stale.
	KnownMembers() []api.Member
}

// LeaderlessReads says which reads a peer answers from its own, possibly stale tables while it can reach no leader.
// Except with ServeNothing, brokers then change its overlay of the tables. Other changes are refused. Also, no response says that something does not exist, because it may have
// been created in the meantime.
type LeaderlessReads int

const (
	// ServeRoutes means: without a leader, a peer answers requests for routes, and for the lists of topics and
	// brokers, because clients and brokers cannot work without them. It refuses reads of KV settings.
	ServeRoutes LeaderlessReads = iota
	// ServeAll is like ServeRoutes, but also allows reads of KV settings.
	ServeAll
	// ServeNothing refuses every read while there is no leader.
	ServeNothing
)

// Config configures a Store.
type Config struct {
	Tables        *Tables
	Raft          RaftCluster
	NodeID        string          // node ID of this peer
	LocalReads    bool            // answer reads without a read index
	WithoutLeader LeaderlessReads // reads that are answered without a leader
}

// Store reads and changes the replicated tables for all handlers.
type Store struct {
	Config
	Unconfirmed atomic.Uint64 // number of responses from tables that may be stale, because there was no leader
	LeaderIndex atomic.Uint64 // log index in the last receipt of the leader; a peer whose disk fails has applied less

	source    Source // the tables that this store reads and changes: Tables, or their copy
	onOverlay *Store // see UseOverlay

	largeResponses *semaphore.Weighted // admits one large response at a time, see BuildBody
	turn           *semaphore.Weighted // admits one large change at a time, see AwaitTurn
}

// New returns the store of one peer.
func New(cfg Config) *Store {
	return &Store{Config: cfg, source: cfg.Tables, largeResponses: semaphore.NewWeighted(1), turn: semaphore.NewWeighted(1)}
}

// LargeResponse is the estimated size in bytes above which a response counts as large.
const LargeResponse = 64 << 10

// BuildBody builds the body of a response. Large answers are built one after another, because one can need 40 MB, and
// the server's memory limit does not count a response before it is complete. The result is nil if ctx ends
// first.
func (s *Store) BuildBody(ctx context.Context, size int, body func() []byte) []byte {
	if size > LargeResponse {
		release, err := s.AwaitLargeResponse(ctx)
		if err != nil {
			return nil
		}
		defer release()
	}
	return body()
}

// AwaitLargeResponse waits until no other large response is being built. The caller must call release when it has built its own.
func (s *Store) AwaitLargeResponse(ctx context.Context) (release func(), err error) {
	if err := reply.Acquire(ctx, s.largeResponses, 1); err != nil {
		return nil, err
	}
	return func() { s.largeResponses.Release(1) }, nil
}

// ReadResult is the version of the replicated tables from which one read is answered.
type ReadResult struct {
	*fsm.State
	Source     Source // has this version or a newer one, for readers that must not hold a version while they wait
	isUpToDate bool   // the tables include everything that was committed before the request came
}

// IsUpToDate reports whether this peer is the only member of the cluster, so that its tables are always up to date. It
// implements remoting.ServerConfig.IsUpToDate.
func (s *Store) IsUpToDate() bool { return s.Raft.IsSoleMember() }

// Clients give up on a query after 3 s, but with the WAN profile, a read index can take 8 s to fail.
const (
	// refreshTimeout is how long queries wait together. With the LAN profile, the peer is isolated just before.
	refreshTimeout = 2100 * time.Millisecond
	// queryTimeout is the age after which a route query is answered from the last known tables.
	queryTimeout = 2400 * time.Millisecond
	// leastPatience is for a query that has used up its time in the queue of a busy but healthy peer.
	leastPatience = 200 * time.Millisecond
)

// Refresh brings the tables up to date. It implements remoting.ServerConfig.Refresh.
func (s *Store) Refresh(done func(current bool)) {
	late := time.AfterFunc(refreshTimeout, func() { done(false) })
	s.Raft.AfterReadIndex(func(err error) {
		if late.Stop() {
			done(err == nil)
		}
	})
}

// WithQueryTimeout limits the reads of a query that has already waited, so that the client gets its response in time.
func WithQueryTimeout(ctx context.Context, waited time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, max(queryTimeout-waited, leastPatience))
}

// UseLease counts a query, and reports whether a lease guarantees that the tables are up to date. A peer that must
// never serve stale data uses no leases, because they depend on clocks. A peer that serves local reads needs none.
func (s *Store) UseLease() bool {
	return s.WithoutLeader != ServeNothing && !s.LocalReads && s.Raft.UseLease()
}

// ChangeOrFail replicates a command, and returns its result once this peer has applied the command. The error is ErrRefused
// if the tables refuse the command, for example because they are full. See Change for the last argument.
func (s *Store) ChangeOrFail(ctx context.Context, command fsm.Proposal, done func(*fsm.State) bool) (fsm.Result, error) {
	res, err := s.Change(ctx, command, done)
	if err == nil && res.Code != protocol.Success {
		err = refusal{errors.New(res.Remark)}
	}
	return res, err
}

// Change replicates a command, and returns its result once this peer has applied the command. The result can be a
// refusal.
//
// Change never applies a command twice. If it does not learn the outcome, it passes current tables to the given function,
// which reports whether the command has taken effect. A fifth of the time limit is reserved for this check. If the
// function is nil, Change returns cluster.ErrUnknownOutcome instead. In both cases, it sets Result.Unknown.
func (s *Store) Change(ctx context.Context, command fsm.Proposal, done func(*fsm.State) bool) (fsm.Result, error) {
	if err := s.confirmAccess(ctx); err != nil {
		return fsm.Result{}, err
	}
	proposing, cancel := context.WithTimeout(ctx, mostOf(ctx))
	defer cancel()
	cause := CauseOf(ctx)
	cause.Peer = s.NodeID
	raw, err := s.Raft.Propose(proposing, command.WithCause(cause).Encode(s.Raft.FeatureLevel()))
	if errors.Is(err, cluster.ErrUnknownOutcome) && done != nil && s.flush(ctx) == nil && done(s.source.State()) {
		return fsm.Result{Unknown: true}, nil
	}
	if err != nil {
		return fsm.Result{Unknown: errors.Is(err, cluster.ErrUnknownOutcome)}, err
	}
	return fsm.DecodeResult(raw)
}

// flush returns when all commands that have been given up are applied here, or never will be. A read index would miss those
// that still wait for the disks.
func (s *Store) flush(ctx context.Context) error {
	ctx = clientwait.Always(ctx) // other clients of a batch still need the outcome
	_, err := s.Raft.Propose(ctx, fsm.DoNothing().Encode(s.Raft.FeatureLevel()))
	return err
}

// RenewAndReadIndex tells the leader that a broker is alive, and brings the tables up to date, in one round trip. The
// result is true if only a registration in the log keeps the broker in the routes: the leader does not know the broker,
// or has marked it for removal.
func (s *Store) RenewAndReadIndex(ctx context.Context, key string) (mustLog bool, err error) {
	return s.Raft.ReadIndex(ctx, key)
}

// AwaitTurn waits until this peer may make a large change: one of thousands of topics, or of a large KV value. The caller
// must call release after the change. Every peer can need half a second or tens of megabytes for such a change. Therefore
// this peer makes one at a time, and only after it has applied all earlier changes.
func (s *Store) AwaitTurn(ctx context.Context) (release func(), err error) {
	if err := reply.Acquire(ctx, s.turn, 1); err != nil {
		return nil, err
	}
	release = func() { s.turn.Release(1) }
	if _, err := s.Raft.ReadIndex(ctx); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// mostOf returns four fifths of the time that ctx has left.
func mostOf(ctx context.Context) time.Duration {
	left := reply.RequestLimit
	if d, ok := ctx.Deadline(); ok {
		left = time.Until(d)
	}
	return left * 4 / 5
}

// Update brings the tables of this peer up to date. If there is no leader, they may stay stale.
func (s *Store) Update(ctx context.Context) error {
	_, err := s.Read(ctx, Stored)
	return err
}

// State returns the tables that this store changes, which may be stale.
func (s *Store) State() *fsm.State { return s.source.State() }

// UpToDate returns tables that include every change that was committed before the call.
func (s *Store) UpToDate(ctx context.Context) (*fsm.State, error) {
	_, err := s.Raft.ReadIndex(ctx)
	return s.source.State(), err
}
