package reads

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/admin/api"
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
	"namesrv/internal/util/wait"
)

// The tests run in virtual time, as member a in term 5. The voters are a, b and c, and r is a replica.
const (
	term      = 5
	committed = 10
	roundTrip = 10 * time.Millisecond
)

var limits = timing.For(timing.Profile{RoundTrip: 250 * time.Millisecond})

// fake is the Raft instance, the state machine and the other peers.
type fake struct {
	role    raft.RaftState
	ready   atomic.Uint64     // result of ReadyTerm
	terms   map[string]uint64 // of the other members; missing if one is down
	applied atomic.Uint64
	queried atomic.Int32 // requests to the leader
	noRoute atomic.Bool  // the leader cannot be reached
}

func (f *fake) CheckRunning() error                           { return nil }
func (f *fake) Role() raft.RaftState                          { return f.role }
func (f *fake) Term() uint64                                  { return term }
func (f *fake) ReadyTerm() uint64                             { return f.ready.Load() }
func (f *fake) CommitIndex() uint64                           { return committed }
func (f *fake) LastIndex() uint64                             { return committed }
func (f *fake) MarkCommitted(context.Context, uint64, uint64) {}
func (f *fake) SnapshotFailure() *disk.WriteFailure           { return nil }
func (f *fake) ObserveRound(bool, int, time.Duration, error)  {}
func (f *fake) ObserveApplyWait(time.Duration)                {}
func (f *fake) Get() uint64                                   { return f.applied.Load() }

func (f *fake) Members() applier.Members {
	return applier.Members{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "r", Suffrage: raft.Nonvoter}}
}

func (f *fake) Wait(ctx context.Context, index uint64) error {
	wait.Until(ctx, time.Millisecond, func() bool { return f.Get() >= index })
	return ctx.Err()
}

func (f *fake) TermOf(ctx context.Context, s raft.Server) uint64 {
	wait.Sleep(ctx, roundTrip)
	return f.terms[string(s.ID)]
}

func (f *fake) CallLeader(ctx context.Context, _ transport.Kind, _ []byte) (transport.Response, error) {
	f.queried.Add(1)
	if f.noRoute.Load() || !wait.Sleep(ctx, roundTrip) {
		return transport.Response{}, errs.ErrNoLeader
	}
	return rpc.Success(&clusterpb.ReadIndexReply{Index: committed, Term: term}), nil
}

func run(t *testing.T, role raft.RaftState, test func(*testing.T, *Reader, *fake)) {
	synctest.Test(t, func(t *testing.T) {
		f, clock := &fake{role: role}, pauseclock.NewClock()
		f.applied.Store(committed)
		if role == raft.Leader {
			f.ready.Store(term)
		}
		monitor := health.NewMonitor(t.Context(), health.Config{
			Limit: limits.Isolation, Clock: clock, Log: hclog.NewNullLogger(), NoLeader: func() error { return errs.ErrNoLeader },
		})
		r := New(t.Context(), Config{
			Self: "a", Limits: limits, Clock: clock, Raft: f, Applied: f, Peers: f, Metrics: f,
			Health: monitor, Leases: new(lease.Grantor),
			Renew: func([]string) []string { return []string{"expiring"} },
			Retire: func(_ errs.Reason, format string, args ...any) error {
				return fmt.Errorf("%w: %s", errs.ErrRetired, fmt.Sprintf(format, args...))
			},
		})
		go clock.Run(t.Context())
		go monitor.Run(r.CatchUp)
		test(t, r, f)
	})
}

func TestLeaderNeedsAMajorityInItsTerm(t *testing.T) {
	for _, tt := range []struct {
		name, from string
		fromTerm   uint64
		terms      map[string]uint64
		want       bool
	}{
		{"one voter agrees", "a", term, map[string]uint64{"b": term}, true},
		{"the voters are down", "a", term, nil, false},
		{"the voters have a newer leader", "a", term, map[string]uint64{"b": term + 1, "c": term + 1}, false},
		{"only the replica agrees", "a", term, map[string]uint64{"r": term}, false},
		{"the request of a voter is its confirmation", "b", term, nil, true},
		{"the request of a voter in another term is none", "b", term + 1, nil, false},
		{"the request of a replica is none", "r", term, nil, false},
	} {
		run(t, raft.Leader, func(t *testing.T, r *Reader, f *fake) {
			f.terms = tt.terms
			res, err := r.confirm(t.Context(), tt.from, &clusterpb.ReadIndexRequest{Term: tt.fromTerm})
			if got := res.GetIndex() == committed; got != tt.want {
				t.Errorf("%s: got %v, %v", tt.name, res, err)
			}
		})
	}
}

func TestLeaderThatStepsDownDuringTheRoundConfirmsNothing(t *testing.T) {
	run(t, raft.Leader, func(t *testing.T, r *Reader, f *fake) {
		f.terms = map[string]uint64{"b": term}
		time.AfterFunc(roundTrip/2, func() { f.ready.Store(0) })
		if err := r.CatchUp(); !errors.Is(err, errs.ErrNoLeader) {
			t.Errorf("got %v, want no leader", err)
		}
	})
}

func TestEachReadLearnsAboutItsOwnKeys(t *testing.T) {
	run(t, raft.Leader, func(t *testing.T, r *Reader, f *fake) {
		f.terms = map[string]uint64{"b": term}
		for key, want := range map[string]bool{"expiring": true, "live": false} {
			if got, err := r.ReadIndex(t.Context(), key); got != want || err != nil {
				t.Errorf("%s: got %t, %v", key, got, err)
			}
		}
	})
}

func TestReadsDuringARoundShareTheNextOne(t *testing.T) {
	run(t, raft.Follower, func(t *testing.T, r *Reader, f *fake) {
		began := time.Now()
		r.StartBackgroundRead()
		synctest.Wait()
		r.StartBackgroundRead()
		_, err := r.ReadIndex(t.Context())
		if took := time.Since(began); err != nil || took != 2*roundTrip || f.queried.Load() != 2 {
			t.Errorf("got %v after %v and %d requests, want two rounds", err, took, f.queried.Load())
		}
	})
}

func TestFollowerWaitsUntilItHasApplied(t *testing.T) {
	run(t, raft.Follower, func(t *testing.T, r *Reader, f *fake) {
		f.applied.Store(committed - 1)
		time.AfterFunc(time.Second, func() { f.applied.Store(committed) })
		if _, err := r.ReadIndex(t.Context()); err != nil || f.Get() != committed {
			t.Errorf("got %v at entry %d", err, f.Get())
		}
	})
}

func TestFollowerIsIsolatedUntilItCatchesUp(t *testing.T) {
	for cause, fault := range map[api.Cause]func(*fake){
		api.CauseNoLeader: func(f *fake) { f.noRoute.Store(true) },
		api.CauseBehind:   func(f *fake) { f.applied.Store(committed - 1) },
	} {
		run(t, raft.Follower, func(t *testing.T, r *Reader, f *fake) {
			fault(f)
			for _, want := range []time.Duration{limits.Isolation, 0} { // only the first read waits
				began := time.Now()
				_, err := r.ReadIndex(t.Context())
				if took := time.Since(began).Round(time.Second); !errors.Is(err, errs.ErrNoLeader) || took != want {
					t.Errorf("%s: got %v after %v, want no leader after %v", cause, err, took, want)
				}
			}
			if isolated := r.Health.Isolation(); isolated == nil || isolated.Cause != cause {
				t.Errorf("alone: %+v, want %s", isolated, cause)
			}
			f.noRoute.Store(false)
			f.applied.Store(committed)
			time.Sleep(time.Second) // virtual time
			if _, err := r.ReadIndex(t.Context()); err != nil {
				t.Errorf("%s has ended: %v", cause, err)
			}
		})
	}
}

func TestFollowerAheadOfTheLeaderRetires(t *testing.T) {
	run(t, raft.Follower, func(t *testing.T, r *Reader, f *fake) {
		f.applied.Store(committed + 1)
		if err := r.CatchUp(); !errors.Is(err, errs.ErrRetired) {
			t.Errorf("got %v, want %v", err, errs.ErrRetired)
		}
	})
}
