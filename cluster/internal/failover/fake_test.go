package failover

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/internal/timing"
	"namesrv/cluster/transport"
	"namesrv/internal/util/fanout"
	"namesrv/internal/util/pauseclock"
)

const (
	ms        = time.Millisecond
	committed = 10
)

var lan = timing.Profile{Heartbeat: 500 * ms, Election: 500 * ms, Lease: 500 * ms, RoundTrip: 250 * ms}

// other is another voter, as this member sees it.
type other struct {
	err           error // of every request
	logged        uint64
	write, commit time.Duration
	seesCrash     bool // the leader's port refuses its connections
}

// fake is a cluster of the voters a, b and c, in term 1. Methods that a test does not expect are nil, and panic.
type fake struct {
	Raft
	Elections
	self   string
	others map[raft.ServerID]other
	winner string // of the election after a transfer

	mu      sync.Mutex // guards the fields below
	leader  string
	actions []string
}

// run calls a test in virtual time.
func run(t *testing.T, f *fake, test func(*testing.T, *Failover)) {
	synctest.Test(t, func(t *testing.T) {
		clock, log := pauseclock.NewClock(), hclog.NewNullLogger()
		go clock.Run(t.Context())
		monitor := health.NewMonitor(t.Context(), health.Config{Limit: time.Hour, Clock: clock, Log: log})
		test(t, New(t.Context(), Config{
			Self: f.self, Limits: timing.For(lan), Clock: clock, Log: log, Health: monitor, Disk: health.NewDisk(monitor, nil),
			Raft: f, Elections: f, Peers: f, Statuses: f, Network: network{fake: f}, ProbeRead: func() {},
		}))
	})
}

func (f *fake) record(action string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.actions = append(f.actions, action)
}

func (f *fake) wantActions(t *testing.T, when string, want ...string) {
	t.Helper()
	synctest.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Equal(f.actions, want) {
		t.Errorf("%s: got %q, want %q", when, f.actions, want)
	}
}

func (f *fake) Leader() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.leader
}

func (f *fake) Role() raft.RaftState {
	if f.IsRaftLeader() {
		return raft.Leader
	}
	return raft.Follower
}

func (f *fake) IsStarted() bool                            { return true }
func (f *fake) IsRaftLeader() bool                         { return f.Leader() == f.self }
func (f *fake) Term() uint64                               { return 1 }
func (f *fake) ReadyTerm() uint64                          { return 1 }
func (f *fake) ResetReadyTerm()                            { f.record("stop confirming reads") }
func (f *fake) CommitIndex() uint64                        { return committed }
func (f *fake) LastIndex() uint64                          { return committed }
func (f *fake) Members() applier.Members                   { return applier.Members{{ID: "a"}, {ID: "b"}, {ID: "c"}} }
func (f *fake) Connect(context.Context, raft.Server) bool  { return true }
func (f *fake) Timeouts() raft.ReloadableConfig            { return raft.ReloadableConfig{} }
func (f *fake) StartElection(context.Context)              { f.record("election") }
func (f *fake) TermOf(context.Context, raft.Server) uint64 { return 1 }
func (f *fake) Own() (*clusterpb.StatusReply, error)       { return new(clusterpb.StatusReply), nil }

func (f *fake) RequestElection(at raft.Server) error {
	f.record("election at " + string(at.ID))
	return nil
}

type done struct{}

func (done) Error() error { return nil }

func (f *fake) TransferLeadership(_ context.Context, to raft.Server) raft.Future {
	f.record("transfer to " + string(to.ID))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.leader = f.winner
	return done{}
}

func (f *fake) Of(_ context.Context, s raft.Server, _ uint64) (*clusterpb.StatusReply, error) {
	o := f.others[s.ID]
	if o.err != nil {
		return nil, o.err
	}
	return &clusterpb.StatusReply{LastIndex: o.logged, UsualWriteNanos: int64(o.write), CommitNanos: int64(o.commit), Term: 1}, nil
}

func (f *fake) OfAll(ctx context.Context, all applier.Members) []*clusterpb.StatusReply {
	statuses, _ := fanout.MapErr(all, func(s raft.Server) (*clusterpb.StatusReply, error) { return f.Of(ctx, s, 0) })
	return statuses
}

func (f *fake) Call(ctx context.Context, to raft.Server, kind transport.Kind, _ []byte) (transport.Response, error) {
	status, err := f.Of(ctx, to, 0)
	switch {
	case err != nil:
		return transport.Response{}, err
	case kind == transport.KindEcho:
		return transport.Response{Payload: make([]byte, 8)}, nil // a write time of 0
	case kind == transport.KindTrial:
		return rpc.Success(status), nil
	case kind == transport.KindRefused && !f.others[to.ID].seesCrash:
		return rpc.Failure(errors.New("the port is open"), transport.StatusError), nil
	}
	return transport.Response{}, nil
}

type network struct {
	Network
	fake *fake
}

func (n network) Connect(_ context.Context, member, _ string) (Call, func(), error) {
	return func(ctx context.Context, kind transport.Kind, payload []byte) (transport.Response, error) {
		return n.fake.Call(ctx, raft.Server{ID: raft.ServerID(member)}, kind, payload)
	}, func() {}, nil
}
