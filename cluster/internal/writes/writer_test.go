package writes

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/health"
	"namesrv/internal/testutil/testmachine"
	"namesrv/internal/util/pauseclock"
)

// soleLeader is a Raft instance that commits and applies each entry at once.
type soleLeader struct {
	Raft
	applier *applier.Applier

	mu     sync.Mutex // guards the field below
	logged []string
}

func (*soleLeader) Role() raft.RaftState             { return raft.Leader }
func (*soleLeader) Term() uint64                     { return 1 }
func (*soleLeader) IsRaftLeader() bool               { return true }
func (*soleLeader) IsLeader() bool                   { return true }
func (*soleLeader) ObserveProposal(time.Time, error) {}
func (*soleLeader) CountForwarded()                  {}

func (l *soleLeader) Apply(data []byte, _ time.Duration) raft.ApplyFuture {
	l.mu.Lock()
	defer l.mu.Unlock()
	envelope, _ := applier.DecodeEnvelope(data) // the writer has checked it
	l.logged = append(l.logged, string(envelope.Payload))
	index := uint64(len(l.logged))
	return applied{index, l.applier.Apply(&raft.Log{Index: index, Term: 1, Data: data})}
}

type applied struct {
	index    uint64
	response any
}

func (applied) Error() error    { return nil }
func (a applied) Index() uint64 { return a.index }
func (a applied) Response() any { return a.response }

func newWriter(t *testing.T) (*Writer, *soleLeader) {
	app, clock := new(testmachine.List), pauseclock.NewClock()
	leader := &soleLeader{applier: applier.New(app, "a", 0, func(err error) { t.Error(err) })}
	monitor := health.NewMonitor(t.Context(), health.Config{Limit: time.Hour, Clock: clock})
	w := New(t.Context(), Config{
		Self: "a", Clock: clock, Raft: leader, Applier: leader.applier, Metrics: leader, Needs: app.Needs,
		Health: monitor, Disk: health.NewDisk(monitor, nil), Leases: ignoreLeases{},
	})
	w.Enable()
	return w, leader
}

// proposeLate checks that a command which waits until its deadline fails with a certain outcome.
func proposeLate(t *testing.T, w *Writer) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := w.Propose(ctx, []byte("late")); !errors.Is(err, errs.ErrNoLeader) || errors.Is(err, errs.ErrUnknownOutcome) {
		t.Errorf("late command: %v, want %v", err, errs.ErrNoLeader)
	}
}

// TestCommandsWaitForRoomOnTheirWayIntoTheLog promises that a new command waits if the uncommitted ones take too much
// memory. If it waits until its deadline, it is certainly not logged, and its sender can retry.
func TestCommandsWaitForRoomOnTheirWayIntoTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, leader := newWriter(t)
		release, err := w.inFlight.admit(t.Context(), maxInFlight)
		if err != nil {
			t.Fatal(err)
		}
		proposeLate(t, w)
		time.AfterFunc(time.Second, release)
		if _, err := w.Propose(t.Context(), []byte("patient")); err != nil || !slices.Equal(leader.logged, []string{"patient"}) {
			t.Errorf("logged %q, %v; want only the second command", leader.logged, err)
		}
		if synctest.Wait(); !w.inFlight.bytes.TryAcquire(maxInFlight) {
			t.Error("committed commands still take room")
		}
	})
}

// TestCommandThatMissesItsBatchIsNeverLogged promises that the leader drops a command whose sender has given up while an
// earlier batch was being committed.
func TestCommandThatMissesItsBatchIsNeverLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, leader := newWriter(t)
		began, end := make(chan struct{}), make(chan struct{})
		expired, cancel := context.WithCancel(t.Context())
		cancel()
		w.inFlight.enqueue(&proposal{ctx: expired, done: make(chan struct{}), release: func() { close(began); <-end }})
		<-began
		proposeLate(t, w)
		close(end)
		if _, err := w.Propose(t.Context(), []byte("next")); err != nil || !slices.Equal(leader.logged, []string{"next"}) {
			t.Errorf("logged %q, %v; want only the second command", leader.logged, err)
		}
		time.Sleep(maxGather) // virtual time, in which the last batch ends
	})
}
