package liveness

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/nameserver/peerpb"
)

func TestDecisionsDoNotAskReplicas(t *testing.T) {
	for _, response := range []*peerpb.LivenessResponse_Broker{nil, {Connected: true}} {
		if seen := queryAll(t.Context(), respondingMembers{"n1": {}, "replica": response}, []string{"k"})[0]; seen != (Observation{}) {
			t.Errorf("with the answer %v: %+v", response, seen)
		}
	}
}

// TestReplicaKeepsABroker promises that reports of a read replica keep a silent broker. Once the broker has closed a connection,
// only a new answer of the replica keeps it.
func TestReplicaKeepsABroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, key := sessionsWithBroker(t)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go s.clock.Run(ctx)
		e := NewExpirer(s.tables, s.clock, time.Hour, hclog.NewNullLogger())
		e.deadlines.Store(newDeadlines(s.tables.State, s.clock, false))
		members := respondingMembers{"n1": {}, "replica": {Connected: true}}
		go e.queryReplicas(ctx, members)
		wantDue := func(when string, after time.Duration, want bool) {
			t.Helper()
			synctest.Sleep(after)
			if got := slices.Contains(e.Deadlines().Due().Keys, key); got != want {
				t.Errorf("%s: due is %t", when, got)
			}
		}
		for range 5 {
			e.Seen([]string{key})
			wantDue("within the timeout after a report", TimeoutOf(0)-time.Second, false)
		}
		wantDue("after the timeout", 2*time.Second, true)
		e.awaitNewReplicas([]string{"replica"}, []string{"replica"})
		wantDue("with the same replicas", 0, true)
		e.awaitNewReplicas([]string{"replica"}, []string{"demoted", "replica"})
		wantDue("after a demotion", 0, false)

		e.Seen([]string{key})
		e.Disconnected([]string{key})
		wantDue("still connected to the replica", settleTime, false)

		members["replica"] = nil
		e.Disconnected([]string{key})
		e.Seen([]string{key})
		wantDue("the replica does not answer", settleTime, true)
	})
}

func TestReplicaReportsOnlyNewRequests(t *testing.T) {
	s, key := sessionsWithBroker(t)
	before := s.clock.Now()
	s.RecordRequest(key, connect(t, 1)[0], 0)
	if got := s.seenSince(before); !slices.Equal(got, []string{key}) {
		t.Errorf("heard %q", got)
	}
	if got := s.seenSince(s.clock.Now() + 1); len(got) > 0 {
		t.Errorf("heard %q again", got)
	}
}

func (respondingMembers) IsIsolated() bool { return false }
