package faults

import (
	"testing"
	"time"

	"namesrv/systemtest/harness"
)

// TestRestartedPeerKnowsAllTopics promises that a restarted peer never says that an existing topic does not exist.
// While it catches up with a leader, it refuses connections or answers with errors.
func TestRestartedPeerKnowsAllTopics(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	brokers := harness.Registrations("warm", 6, 2*time.Minute)
	harness.StartFleet(t, c, brokers, time.Second, c.Clients()...)
	one := c.Nodes[1:2]
	tests := []struct {
		name      string
		end       func()
		restarted []*harness.Node
	}{
		{"one killed", one[0].Kill, one},
		{"one stopped", func() { one[0].Stop() }, one},
		{"all killed", c.Kill, c.Nodes},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			checkBrokers := harness.WatchBrokers(t, brokers, c.Clients()...)
			tt.end()
			for _, n := range tt.restarted {
				harness.Launch(t, n)
			}
			harness.AwaitReady(t, c.Nodes...)
			harness.Sleep(t, time.Second)
			checkBrokers()
		})
	}
}
