package writes

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/internal/errs"
	"namesrv/internal/testutil/testmachine"
)

// copyRefuser refuses the commands that it has applied. Their subject ends at a colon.
type copyRefuser struct{ testmachine.List }

func (*copyRefuser) Subject(command []byte) string {
	subject, _, _ := strings.Cut(string(command), ":")
	return subject
}

func (r *copyRefuser) Refusal(command []byte) []byte {
	if slices.Contains(r.All(), string(command)) {
		return []byte("refused")
	}
	return nil
}

// slowLeader needs a second to commit each entry.
type slowLeader struct{ *soleLeader }

func (l slowLeader) Apply(data []byte, _ time.Duration) raft.ApplyFuture {
	return &slowFuture{commit: func() raft.ApplyFuture { return l.soleLeader.Apply(data, 0) }}
}

type slowFuture struct {
	raft.ApplyFuture
	commit func() raft.ApplyFuture
}

func (f *slowFuture) Error() error {
	time.Sleep(time.Second)
	f.ApplyFuture = f.commit()
	return nil
}

// TestCopiesTakeTurns promises that a busy leader logs one of several copies, whichever of their senders gives up.
func TestCopiesTakeTurns(t *testing.T) {
	const never = time.Hour
	type sender struct {
		command  string
		patience time.Duration
		want     error
	}
	for name, c := range map[string]struct {
		senders []sender // behind an entry that is committed after one second
		logged  []string
	}{
		"copies":                    {[]sender{{"a:1", never, nil}, {"a:1", never, nil}, {"a:1", never, nil}}, []string{"a:1"}},
		"another subject":           {[]sender{{"a:1", never, nil}, {"a:2", never, nil}, {"b:1", never, nil}}, []string{"a:1", "b:1", "a:2"}},
		"the first is never logged": {[]sender{{"a:1", time.Second / 2, errs.ErrNoLeader}, {"a:1", never, nil}}, []string{"a:1"}},
		"the first is in the log":   {[]sender{{"a:1", 3 * time.Second / 2, errs.ErrUnknownOutcome}, {"a:1", never, nil}}, []string{"a:1"}},
		"the second gives up":       {[]sender{{"a:1", never, nil}, {"a:2", 3 * time.Second / 2, errs.ErrNoLeader}}, []string{"a:1"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, leader := newWriter(t)
			leader.applier = applier.New(new(copyRefuser), "a", 0, func(err error) { t.Error(err) })
			w.Raft, w.Applier = slowLeader{leader}, leader.applier
			var sending sync.WaitGroup
			for i, s := range slices.Concat([]sender{{"busy:", never, nil}}, c.senders) {
				sending.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), s.patience)
					defer cancel()
					if _, err := w.ProposeInTerm(ctx, 1, []byte(s.command)); !errors.Is(err, s.want) {
						t.Errorf("%s: sender %d got %v, want %v", name, i, err, s.want)
					}
				})
				synctest.Wait()
			}
			sending.Wait()
			time.Sleep(time.Minute) // virtual time, in which the last batch ends
			if !slices.Equal(leader.logged[1:], c.logged) {
				t.Errorf("%s: logged %q, want %q", name, leader.logged[1:], c.logged)
			}
			if len(w.turns.taken) > 0 || !w.inFlight.bytes.TryAcquire(maxInFlight) {
				t.Errorf("%s: a turn or some room is still taken", name)
			}
		})
	}
}
