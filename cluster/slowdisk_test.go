package cluster

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestTimeoutsFollowTheDisk(t *testing.T) {
	const ms = time.Millisecond
	rc := raft.ReloadableConfig{HeartbeatTimeout: LAN.Heartbeat, ElectionTimeout: LAN.Election}
	for _, step := range []struct {
		name                string
		write               time.Duration
		isLeader            bool
		heartbeat, election time.Duration
	}{
		{"healthy", 20 * ms, false, 500 * ms, 500 * ms},
		{"slow", 400 * ms, false, 1400 * ms, 2800 * ms},
		{"a little faster", 300 * ms, false, 1400 * ms, 2800 * ms},
		{"leader", 400 * ms, true, 500 * ms, 2800 * ms},
		{"much faster", 100 * ms, false, 500 * ms, 700 * ms},
		{"healthy again", ms, false, 500 * ms, 500 * ms},
	} {
		rc = LAN.stretch(rc, step.write, step.isLeader)
		if rc.HeartbeatTimeout != step.heartbeat || rc.ElectionTimeout != step.election {
			t.Errorf("%s: timeouts %v and %v, want %v and %v", step.name, rc.HeartbeatTimeout, rc.ElectionTimeout, step.heartbeat, step.election)
		}
	}
}

func TestIdleMemberNoticesThatItsDiskHasRecovered(t *testing.T) {
	n := single(t)
	for range 3 {
		n.wrote("append", time.Second)
	}
	eventually(t, "the timeouts of the profile", func() bool {
		return n.WriteTime() < time.Second && n.raft().ReloadableConfig().ElectionTimeout == LAN.Election
	})
	n.Close()
	waitFormed(t, reopen(t, n)) // the probe must not look like damage
}
