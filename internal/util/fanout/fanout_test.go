package fanout

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestMapIsConcurrentAndKeepsTheOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		delays, began := []time.Duration{3, 1, 2}, time.Now()
		got := Map(delays, func(d time.Duration) time.Duration { time.Sleep(d); return d }) // virtual time
		if took := time.Since(began); !slices.Equal(got, delays) || took != 3 {
			t.Errorf("got %v after %v", got, took)
		}
	})
}

// Each letter is a peer that says yes, says no, or hangs. The result must not wait for a peer that cannot change it.
func TestQuorum(t *testing.T) {
	for votes, want := range map[string]bool{"yyh": true, "nnh": false, "yny": true, "y": false} {
		got := Quorum(t.Context(), []byte(votes), 2, func(ctx context.Context, vote byte) bool {
			if vote == 'h' {
				<-ctx.Done()
			}
			return vote == 'y'
		})
		if got != want {
			t.Errorf("%s: got %t, want %t", votes, got, want)
		}
	}
}
