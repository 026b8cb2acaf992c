//go:build long

package faults

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestMovesUnderLoad promises that 60 moves beside 32 producers lose no acknowledged message, whatever the size of the messages
// and the pause of the slave. Neither do 20 more between brokers that acknowledge a message before it is copied.
func TestMovesUnderLoad(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	for _, tc := range []struct {
		size   int
		allAck bool
	}{{1 << 10, true}, {64 << 10, true}, {1 << 20, true}, {16 << 10, false}} {
		t.Run(fmt.Sprintf("%d bytes allAck %t", tc.size, tc.allAck), func(t *testing.T) { // brokers would split their path at a comma
			c := harness.StartCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", withController))
			g := harness.StartBrokerGroup(t, 2, c.Clients(), c.Clients(), fmt.Sprint("allAckInSyncStateSet=", tc.allAck))
			var gaps, catchUps []time.Duration
			for i, millis := range []time.Duration{0, 150, 0, 200, 0, 300, 0, 500, 0, 500, 0, 800, 0, 1000, 0, 2000, 0, 3000, 0, 5000} {
				g.Send(t, 32, tc.size)
				moved, gap := moveToPausedSlave(t, c.Nodes[i%3], g, millis*time.Millisecond)
				ended := time.Now()
				g.AwaitInSync(t)
				if moved && millis == 0 {
					gaps, catchUps = append(gaps, gap), append(catchUps, harness.Since(ended))
				}
			}
			g.Check(t)
			if len(gaps) < 9 {
				t.Fatalf("only %d of 10 commands have moved the master to a healthy slave", len(gaps))
			}
			t.Logf("%d of 10 moved to a healthy slave; medians: no message for %v, in sync after %v", len(gaps), median(gaps), median(catchUps))
		})
	}
}

// TestMoveBesidePausedPeer promises that a move loses nothing and is not forced while the brokers wait for a peer that hangs.
func TestMoveBesidePausedPeer(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", withController))
	leader, followers := harness.Leader(t, c)
	g := harness.StartBrokerGroup(t, 2, c.Clients(), c.Clients(), "registerNameServerPeriod=10000")
	g.Controllers = c.Clients(followers[0])
	harness.Signal(t, followers[0], syscall.SIGSTOP)
	for range 3 {
		moveToPausedSlave(t, leader, g, 0)
	}
	g.Check(t)
}
