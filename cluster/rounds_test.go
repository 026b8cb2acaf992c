package cluster

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/machine"
)

// TestOnlyNeededVotersAreAsked promises that a round asks few voters, and that one which hangs or disagrees delays it at most once.
func TestOnlyNeededVotersAreAsked(t *testing.T) {
	const quick, slow, hangs, disagrees = 100 * time.Microsecond, time.Millisecond, time.Hour, 0
	steps := []struct {
		a, b  time.Duration // how long each voter needs to agree
		asked []raft.ServerID
		took  time.Duration
		agree bool
	}{
		{slow, quick, []raft.ServerID{"a", "b"}, quick, true},
		{slow, quick, []raft.ServerID{"b"}, quick, true},
		{slow, hangs, []raft.ServerID{"a", "b"}, othersAfter + slow, true},
		{slow, hangs, []raft.ServerID{"a"}, slow, true},
		{disagrees, quick, []raft.ServerID{"a", "b"}, quick, true},
		{disagrees, disagrees, []raft.ServerID{"a", "b"}, 0, false},
	}
	synctest.Test(t, func(t *testing.T) {
		var q quickest
		for i, step := range steps {
			began, questions := time.Now(), make(chan raft.ServerID, 2)
			agree := q.enoughAgree(t.Context(), machine.Members{{ID: "a"}, {ID: "b"}}, 1, func(ctx context.Context, s raft.Server) bool {
				questions <- s.ID
				needs := map[raft.ServerID]time.Duration{"a": step.a, "b": step.b}[s.ID]
				return needs != disagrees && sleep(ctx, needs)
			})
			took := time.Since(began)
			synctest.Wait()
			var asked []raft.ServerID
			for len(questions) > 0 {
				asked = append(asked, <-questions)
			}
			if slices.Sort(asked); agree != step.agree || took != step.took || !slices.Equal(asked, step.asked) {
				t.Errorf("step %d: asked %v, and got %v after %v; want %+v", i, asked, agree, took, step)
			}
		}
	})
}

// TestVoterThatHasRecoveredIsAskedAgain promises that one late answer does not leave the leader with a distant voter for good.
func TestVoterThatHasRecoveredIsAskedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q quickest
		q.last.Store(&[]raft.ServerID{"distant"})
		needs := map[raft.ServerID]time.Duration{"near": othersAfter / 10, "distant": othersAfter / 2}
		var took time.Duration
		for range askAllEvery + 1 {
			began := time.Now()
			q.enoughAgree(t.Context(), machine.Members{{ID: "near"}, {ID: "distant"}}, 1, func(ctx context.Context, s raft.Server) bool { return sleep(ctx, needs[s.ID]) })
			took = time.Since(began)
		}
		if took != needs["near"] {
			t.Errorf("the last round took %v, want %v", took, needs["near"])
		}
	})
}
