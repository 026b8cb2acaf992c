package cluster

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
)

// TestSlowRefusalReachesAFollower names a port that accepts connections and never responds. The leader then takes 4 s,
// which is longer than a connection between peers may be silent. The follower would notice that at its next request.
func TestSlowRefusalReachesAFollower(t *testing.T) {
	simulate(t, func(t *testEnv) {
		_, followers := leaderOf(t, three(t)...)
		silent := listen(t)
		defer silent.Close()
		nextRequest := time.AfterFunc(3500*time.Millisecond, func() { _ = readIndexOnce(followers[0]) })

		_, err := followers[0].Join(soon(t), api.JoinRequest{ID: "n4", Address: silent.Addr().String()})
		wantRefused(t, err, string(NotAPeer))
		if nextRequest.Stop() {
			t.Error("the refusal came before the follower's next request")
		}
	})
}

// TestChangeWhileTheLeadersDiskHangs promises that a membership change fails as soon as the leader has left Raft, and
// that an immediate retry reaches the next leader. Raft does not even accept the change while it waits for another write.
func TestChangeWhileTheLeadersDiskHangs(t *testing.T) {
	for name, isWriting := range map[string]bool{"idle": false, "writing": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testEnv) {
				leader, followers := leaderOf(t, three(t)...)
				propose(t, leader, "before")
				defer leader.diskGate.Shut()()
				if isWriting {
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					_, _ = leader.Propose(ctx, []byte("hangs"))
				}

				ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second)
				defer cancel()
				_, err := followers[0].Remove(ctx, followers[1].cfg.NodeID, false)
				if !errors.Is(err, ErrUnknownOutcome) || !strings.Contains(err.Error(), "disk") {
					t.Fatalf("got %v, want an unknown outcome that names the disk", err)
				}
				if _, err := followers[0].Remove(ctx, leader.cfg.NodeID, false); err != nil {
					t.Errorf("the next change: %v", err)
				}
			})
		})
	}
}
