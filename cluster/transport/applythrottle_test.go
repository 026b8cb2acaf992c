package transport

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// TestFollowerWaitsForSlowEntries promises that a follower stops accepting even tiny log entries while its state machine
// is behind.
func TestFollowerWaitsForSlowEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var applied time.Time
		pace := applyThrottle{hasBacklog: func() bool { return time.Now().Before(applied) }}
		entries := []*raft.Log{{Data: []byte("x")}}
		pace.admit(t.Context(), entries)
		applied = time.Now().Add(time.Minute)
		time.Sleep(backlogTime)
		pace.admit(t.Context(), entries)
		if left := time.Until(applied); left > 0 {
			t.Errorf("an entry was accepted %v before the earlier ones were applied", left)
		}
	})
}
