package failover

import (
	"context"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/tasks"
	"namesrv/cluster/internal/timing"
	"namesrv/cluster/transport"
	"namesrv/internal/util/pauseclock"
)

// Raft is the state of this member's Raft instance.
type Raft interface {
	IsStarted() bool
	Role() raft.RaftState
	IsRaftLeader() bool
	Leader() string
	Term() uint64
	ReadyTerm() uint64
	ResetReadyTerm()
	CommitIndex() uint64
	LastIndex() uint64
	Members() applier.Members
}

// Elections starts and tunes elections. It may be used only once Raft has started.
type Elections interface {
	Connect(ctx context.Context, to raft.Server) bool // opens a Raft connection
	// TransferLeadership starts a transfer. The caller must cancel ctx when it stops waiting for the future. That
	// does not abort the transfer, but lets the transport hold back repeated requests again.
	TransferLeadership(ctx context.Context, to raft.Server) raft.Future
	RequestElection(at raft.Server) error                // makes another voter a candidate, without this member's Raft
	StartElection(ctx context.Context)                   // makes this member a candidate
	StartElectionAfter(ctx context.Context, term uint64) // the same, unless a later term has begun
	LastContact() transport.LeaderContact
	Timeouts() raft.ReloadableConfig
	SetTimeouts(raft.ReloadableConfig) error
}

// Peers sends requests to other members over the shared connections.
type Peers interface {
	Call(ctx context.Context, to raft.Server, kind transport.Kind, payload []byte) (transport.Response, error)
	TermOf(ctx context.Context, s raft.Server) uint64
}

// Statuses gets the status of members.
type Statuses interface {
	Own() (*clusterpb.StatusReply, error)
	Of(ctx context.Context, s raft.Server, atLeast uint64) (*clusterpb.StatusReply, error)
	OfAll(ctx context.Context, all applier.Members) []*clusterpb.StatusReply
}

// Config holds the dependencies of this package.
type Config struct {
	Self      string // member ID
	Limits    timing.Timeouts
	UsesTLS   bool
	Clock     *pauseclock.Clock
	Raft      Raft
	Elections Elections
	Peers     Peers
	Network   Network
	Statuses  Statuses
	Health    *health.Monitor
	Disk      *health.Disk
	Log       hclog.Logger

	Commit    func(context.Context, applier.Entry) (index uint64, res []byte, err error)
	ProbeRead func()
	ProbeDisk func() // writes once, which updates the write times

	Reaches func(ctx context.Context, from, to raft.Server) bool // asks another member to send a request to any member
}

// dependencies is what the four parts have in common.
type dependencies struct {
	Config
	ctx   context.Context
	tasks tasks.Tracker
}

func (d *dependencies) otherVoters() applier.Members {
	return d.Raft.Members().Voters().Without(d.Self)
}

// Failover holds the parts of this package.
type Failover struct {
	Transfer *LeadershipTransfer
	Crashes  *CrashDetector
	Progress *SlowLeaderDetector
	Timeouts *TimeoutTuner

	env *dependencies
}

// New returns a Failover that works until ctx ends.
func New(ctx context.Context, cfg Config) *Failover {
	d := &dependencies{Config: cfg, ctx: ctx}
	return &Failover{
		Transfer: &LeadershipTransfer{d}, Crashes: &CrashDetector{dependencies: d}, Progress: &SlowLeaderDetector{dependencies: d}, Timeouts: &TimeoutTuner{dependencies: d},
		env: d,
	}
}

// Start begins the periodic checks. Raft must be running.
func (f *Failover) Start() {
	f.env.tasks.Go(f.Progress.run)
	f.env.tasks.Go(f.Timeouts.run)
	f.env.tasks.Go(f.Crashes.watchSilence)
}

// Wait returns when all goroutines have ended.
func (f *Failover) Wait() { f.env.tasks.Wait() }
