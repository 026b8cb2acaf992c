package cluster

import (
	"testing"
	"time"

	"namesrv/internal/membership"
)

// TestSlowRefusalReachesAFollower names a port that accepts connections and never responds. The leader then takes 4 s,
// which is longer than a connection between peers may be silent. The follower would notice that at its next request.
func TestSlowRefusalReachesAFollower(t *testing.T) {
	simulate(t, func(t *testEnv) {
		_, followers := leaderOf(t, three(t)...)
		silent := listen(t)
		defer silent.Close()
		nextRequest := time.AfterFunc(3500*time.Millisecond, func() { _ = readIndexOnce(followers[0]) })

		_, err := followers[0].Join(soon(t), membership.JoinRequest{ID: "n4", Address: silent.Addr().String()})
		wantRefused(t, err, string(NotAPeer))
		if nextRequest.Stop() {
			t.Error("the refusal came before the follower's next request")
		}
	})
}
