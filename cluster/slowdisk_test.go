package cluster

import (
	"testing"
	"time"
)

func TestIdleMemberNoticesThatItsDiskHasRecovered(t *testing.T) {
	n := single(t)
	for range 3 {
		n.disk.RecordWrite(time.Second)
	}
	n.failover.Timeouts.Adjust()
	eventually(t, "the timeouts of the profile", func() bool {
		return n.WriteTime() < time.Second && n.raft().ReloadableConfig().ElectionTimeout == LAN.Election
	})
	n.Close()
	waitFormed(t, reopen(t, n)) // the probe must not look like damage
}
