package writes

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/transport"
)

// heldLeases blocks Await until the test sends its result.
type heldLeases struct {
	leads       chan bool
	isSuspended atomic.Bool
}

func (l *heldLeases) Await() bool { return <-l.leads }

func (l *heldLeases) Suspend() (resume func()) {
	l.isSuspended.Store(true)
	return func() { l.isSuspended.Store(false) }
}

// growingLeader is a single server whose membership change stays pending until the test sends its outcome.
type growingLeader struct {
	Raft
	outcome   chan error
	hasChange atomic.Bool
}

func (l *growingLeader) Members() applier.Members {
	if l.hasChange.Load() {
		return applier.Members{{ID: "a"}, {ID: "b"}}
	}
	return applier.Members{{ID: "a"}}
}

func (l *growingLeader) ChangeConfiguration(Change, uint64) raft.IndexFuture {
	l.hasChange.Store(true)
	return pendingChange(l.outcome)
}

type pendingChange chan error

func (c pendingChange) Error() error { return <-c }
func (pendingChange) Index() uint64  { return 1 }

func newGrowingWriter(t *testing.T) (*Writer, *growingLeader, *heldLeases) {
	base, _ := newWriter(t)
	leader := &growingLeader{Raft: base.Raft, outcome: make(chan error, 1)}
	leases := &heldLeases{leads: make(chan bool, 1)}
	t.Cleanup(func() { close(leader.outcome); close(leases.leads) })
	cfg := base.Config
	cfg.Raft, cfg.Leases = leader, leases
	w := New(t.Context(), cfg)
	w.Enable()
	w.RefreshMembers()
	return w, leader, leases
}

var addVoter = Change{Command: raft.AddVoter, ID: "b"}

func TestMembershipChangeWaitsForLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, leader, leases := newGrowingWriter(t)
		want := func(when string, hasChange, isSuspended bool) {
			t.Helper()
			synctest.Wait()
			if got := leader.hasChange.Load(); got != hasChange {
				t.Errorf("%s: Raft has the change = %t, want %t", when, got, hasChange)
			}
			if got := leases.isSuspended.Load(); got != isSuspended {
				t.Errorf("%s: grants are suspended = %t, want %t", when, got, isSuspended)
			}
		}
		go w.ChangeMembers(t.Context(), 0, addVoter)
		want("while a lease is outstanding", false, true)
		leases.leads <- true
		want("after the leases have ended", true, true)
		leader.outcome <- nil
		want("after the commit", true, false)
	})
}

func TestMembershipChangeFailsIfLeadershipEndsBeforeLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, leader, leases := newGrowingWriter(t)
		leases.leads <- false
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := w.ChangeMembers(ctx, 0, addVoter); !errors.Is(err, errs.ErrNoLeader) {
			t.Errorf("got %v, want %v", err, errs.ErrNoLeader)
		}
		if leader.hasChange.Load() {
			t.Error("the change reached Raft")
		}
		if leases.isSuspended.Load() {
			t.Error("grants are still suspended")
		}
	})
}

// The new member can be elected before this server learns the outcome, so local reads could be stale.
func TestLocalReadsStopWhileSingleServerGainsMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, leader, leases := newGrowingWriter(t)
		want := func(when string, isSole bool) {
			t.Helper()
			synctest.Wait()
			if got := w.IsSoleMember(); got != isSole {
				t.Errorf("%s: IsSoleMember = %t, want %t", when, got, isSole)
			}
		}
		want("before the change", true)
		leases.leads <- true
		ctx, cancel := context.WithCancel(t.Context())
		go w.ChangeMembers(ctx, 0, addVoter)
		want("during the change", false)
		cancel()
		want("after the caller has given up", false)
		leader.outcome <- nil
		want("after the commit", false)
	})
}

func commandInTerm(t *testing.T, command string, term uint64) applier.Entry {
	t.Helper()
	e, err := applier.NewEntry(&clusterpb.Envelope{
		Kind: clusterpb.Envelope_KIND_APP, Payload: []byte(command), Term: term,
	})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// A restarted peer must not acknowledge writes in a cluster that a recovery may have replaced.
func TestNothingIsLoggedBeforeEnable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		base, leader := newWriter(t)
		w := New(t.Context(), base.Config)
		if _, _, err := w.Commit(t.Context(), commandInTerm(t, "early", 0)); !errors.Is(err, errs.ErrNoLeader) {
			t.Errorf("got %v, want %v", err, errs.ErrNoLeader)
		}
		w.Enable()
		_, _, err := w.Commit(t.Context(), commandInTerm(t, "enabled", 0))
		if err != nil || !slices.Equal(leader.logged, []string{"enabled"}) {
			t.Errorf("logged %q, %v; want only the second command", leader.logged, err)
		}
	})
}

// inTerm is a Raft instance with a fixed term.
type inTerm struct {
	Raft
	term uint64
}

func (r inTerm) Term() uint64  { return r.term }
func (inTerm) NoLeader() error { return errs.ErrNoLeader }

// The sender stops waiting when the term ends, so a delayed write could otherwise overwrite a later one.
func TestForwardedWriteIsLoggedOnlyInItsTerm(t *testing.T) {
	for _, c := range []struct {
		sent, current uint64
		want          error
	}{{1, 1, nil}, {1, 2, errs.ErrNoLeader}, {2, 1, errs.ErrNoLeader}} {
		synctest.Test(t, func(t *testing.T) {
			w, leader := newWriter(t)
			w.Raft = inTerm{leader, c.current}
			req := transport.Request{From: "b", Payload: commandInTerm(t, "forwarded", c.sent).Raw}
			err := rpc.ErrorIn(w.Serve(t.Context(), req))
			if isLogged := len(leader.logged) > 0; !errors.Is(err, c.want) || isLogged != (c.want == nil) {
				t.Errorf("term %d at a leader in term %d: logged %q, %v; want %v",
					c.sent, c.current, leader.logged, err, c.want)
			}
		})
	}
}

// unreachableLeader records the terms of the entries that are forwarded to it.
type unreachableLeader struct{ terms []uint64 }

func (l *unreachableLeader) CallLeader(_ context.Context, _ transport.Kind, raw []byte) (transport.Response, error) {
	envelope, err := applier.DecodeEnvelope(raw)
	if err != nil {
		return transport.Response{}, err
	}
	l.terms = append(l.terms, envelope.Term)
	return transport.Response{}, errs.ErrNoLeader
}

// The leader of any term would accept an entry without a term.
func TestWriteIsNotForwardedWithoutTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _ := newWriter(t)
		leader := new(unreachableLeader)
		for _, term := range []uint64{0, 3} {
			w.Raft, w.Peers = inTerm{term: term}, leader
			if _, _, err := w.forward(t.Context(), commandInTerm(t, "write", 0)); !errors.Is(err, errs.ErrNoLeader) {
				t.Errorf("term %d: got %v, want %v", term, err, errs.ErrNoLeader)
			}
		}
		if !slices.Equal(leader.terms, []uint64{3}) {
			t.Errorf("forwarded in terms %v, want only 3", leader.terms)
		}
	})
}
