package cluster

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/disk"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/writes"
	"namesrv/cluster/transport"
)

// raftParts is a running Raft instance with its store and its connections.
type raftParts struct {
	raft      *raft.Raft
	store     *disk.Store
	transport *transport.RaftTransport
	stopped   chan struct{} // closed when Raft has shut down

	committedBefore uint64 // index of the newest log entry that the data directory shows to be committed
}

// shutdown closes the connections, stops Raft and fails its pending futures.
func (rt *raftParts) shutdown() error {
	defer close(rt.stopped)
	return errors.Join(rt.transport.Close(), rt.raft.Shutdown().Error())
}

// writeSample writes a key that nobody reads, to measure the disk. Package disk takes a key below 8 bytes for damage.
func (rt *raftParts) writeSample() {
	_ = rt.store.Set([]byte("LastDiskProbe"), []byte{1}) // the store reports its failures itself
}

// raftState is how the components see Raft. Raft starts late, when this peer becomes a member, and its store and transport
// call back while it is starting. Until then, the queries return zero values.
type raftState struct {
	self       string // member ID
	applier    *applier.Applier
	disk       *health.Disk
	notStarted error // what NoLeader returns until Raft runs

	running atomic.Pointer[raftParts]
	tenure  leaderTracker
}

// raft returns nil until this peer is a member.
func (s *raftState) raft() *raft.Raft {
	if parts := s.running.Load(); parts != nil {
		return parts.raft
	}
	return nil
}

// ifRunning returns the result of a query, or the zero value if Raft does not run yet.
func (s *raftState) ifRunning[T any](query func(*raft.Raft) T) (result T) {
	if r := s.raft(); r != nil {
		result = query(r)
	}
	return result
}

func (s *raftState) IsStarted() bool      { return s.raft() != nil }
func (s *raftState) Role() raft.RaftState { return s.ifRunning((*raft.Raft).State) }
func (s *raftState) Term() uint64         { return s.ifRunning((*raft.Raft).CurrentTerm) }
func (s *raftState) LastIndex() uint64    { return s.ifRunning((*raft.Raft).LastIndex) }
func (s *raftState) CommitIndex() uint64  { return s.ifRunning((*raft.Raft).CommitIndex) }

// Members returns the newest Raft configuration in this member's log, committed or not.
func (s *raftState) Members() applier.Members {
	return s.ifRunning(func(r *raft.Raft) applier.Members { return applier.MembersOf(r.GetConfiguration().Configuration()) })
}

func (s *raftState) isSoleVoter() bool {
	voters := s.Members().Voters()
	return len(voters) == 1 && voters.Has(s.self)
}

// NoLeader returns [ErrNoLeader]. If this peer does not belong to a cluster yet, the error says so.
func (s *raftState) NoLeader() error {
	if !s.IsStarted() {
		return s.notStarted
	}
	return ErrNoLeader
}

// CheckRunning returns an error if Raft has not started, or is suspended.
func (s *raftState) CheckRunning() error {
	if !s.IsStarted() {
		return s.notStarted
	}
	if failure := s.disk.Failure(); failure != nil {
		return failure
	}
	return nil
}

// Leader returns the member ID of the leader, or "". The Raft instance of a suspended member can still name one, even
// itself, because its main loop waits for the disk.
func (s *raftState) Leader() string {
	if s.CheckRunning() != nil {
		return ""
	}
	_, leader := s.raft().LeaderWithID()
	return string(leader)
}

// remoteLeader implements rpc.Client.Leader.
func (s *raftState) remoteLeader() (raft.Server, context.Context, error) {
	if r := s.raft(); r != nil {
		if leader, tenure := s.tenure.current(r); leader.ID != "" && string(leader.ID) != s.self {
			return leader, tenure, nil
		}
	}
	return raft.Server{}, nil, s.NoLeader()
}

// Tenure returns a context that ends when the last known leader is replaced.
func (s *raftState) Tenure() context.Context {
	if r := s.raft(); r != nil {
		_, tenure := s.tenure.current(r)
		return tenure
	}
	return context.Background()
}

// IsRaftLeader reports whether Raft has elected this member. It may not have applied the first entry of its term yet.
func (s *raftState) IsRaftLeader() bool { return s.Role() == raft.Leader && !s.disk.IsSuspended() }

// electedTerm returns the term in which Raft has elected this member, or 0.
func (s *raftState) electedTerm() uint64 {
	if !s.IsRaftLeader() {
		return 0
	}
	return s.Term()
}

// ReadyTerm returns the term in which this member leads, once it has applied its first entry of that term, and with it
// everything that earlier leaders have committed. Otherwise it returns 0.
func (s *raftState) ReadyTerm() uint64 {
	if term := s.applier.NoopTerm.Load(); term == s.electedTerm() {
		return term
	}
	return 0
}

// ResetReadyTerm makes a leader confirm no reads until it has applied another first entry.
func (s *raftState) ResetReadyTerm() { s.applier.NoopTerm.Store(0) }

// IsLeader reports whether ReadyTerm returns a term.
func (s *raftState) IsLeader() bool { return s.ReadyTerm() != 0 }

// The remaining methods need a running Raft.

// MarkCommitted tells Raft that the leader of a term has committed an entry, before the leader's next request would.
func (s *raftState) MarkCommitted(ctx context.Context, index, term uint64) {
	s.running.Load().transport.Committed(ctx, index, term)
}

// SnapshotFailure returns why the last snapshot could not be stored, or nil.
func (s *raftState) SnapshotFailure() *disk.WriteFailure {
	return s.running.Load().store.SnapshotFailure()
}

// Apply passes a log entry to Raft.
func (s *raftState) Apply(data []byte, timeout time.Duration) raft.ApplyFuture {
	rt := s.running.Load()
	return failAtShutdown(rt.raft.ApplyLog(raft.Log{Data: data}, timeout), rt.stopped)
}

// ChangeConfiguration starts a change that fails if the configuration is newer than the log index prev.
func (s *raftState) ChangeConfiguration(c writes.Change, prev uint64) raft.IndexFuture {
	rt := s.running.Load()
	return failAtShutdown(requestChange(rt.raft, c, prev), rt.stopped)
}

func requestChange(r *raft.Raft, c writes.Change, prev uint64) raft.IndexFuture {
	switch c.Command {
	case raft.AddVoter:
		return r.AddVoter(c.ID, c.Address, prev, 0)
	case raft.AddNonvoter:
		return r.AddNonvoter(c.ID, c.Address, prev, 0)
	case raft.DemoteVoter:
		return r.DemoteVoter(c.ID, prev, 0)
	case raft.RemoveServer:
		return r.RemoveServer(c.ID, prev, 0)
	}
	panic("unknown configuration change " + c.Command.String())
}
